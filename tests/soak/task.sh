#!/bin/sh
# A task of the soak test. It writes what it does to the journal: see journal.rs.
record() { echo "$1 $LEASEHOLD_TASK_ID $LEASEHOLD_ATTEMPT ${2:-}" >>journal; }

# A task in a worktree leaves a file there.
[ "$1" != tree ] || touch "$LEASEHOLD_TASK_ID"
cd "$(dirname "$0")" || exit 4

# Every process of the attempt inherits the lock, so an overlap shows even if the older copy writes nothing.
exec 9>>"alive/$LEASEHOLD_TASK_ID"
flock -n 9 || record overlap
record start
echo "attempt $LEASEHOLD_ATTEMPT"
code=0
case $1 in
quick | tree) ;;
sleep) sleep "$2" ;;
gated)
    # Like a job that saves a checkpoint.
    trap 'exit 0' TERM
    flock -s gate true
    ;;
limited)
    exec 7>>seat-1 8>>seat-2
    flock -n 7 || flock -n 8 || record over-limit
    sleep 0.2
    ;;
flaky) [ "$LEASEHOLD_ATTEMPT" -gt 1 ] || code=3 ;;
broken) code=3 ;;
esac
record end $code
exit $code
