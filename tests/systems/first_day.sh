#!/bin/sh
# Usage: first_day.sh RELEASE [merge]
# A new user installs a release, runs the demo and kills a worker. With `merge`, two results are merged too, which needs git.
set -eux
sh "$1/install.sh" "$1"
PATH=$HOME/.local/bin:$PATH
cd "$HOME"
leasehold demo

leasehold add --name survivor 'echo started >>starts; until test -e released; do sleep 0.1; done; echo finished'
leasehold worker &
until test -e starts; do kill -0 $! && sleep 0.1; done
kill -9 $!
wait $! || true
leasehold start
touch released
leasehold wait survivor
test "$(leasehold log survivor) $(cat starts)" = 'finished started'

if [ "${2-}" = merge ]; then
    git init -q -b main app
    cd app
    git config user.name Test
    git config user.email test@example.com
    git commit -q --allow-empty -m Start
    for name in one two; do leasehold add --name $name --worktree --check "test -f $name" --merge "touch $name"; done
    leasehold wait --all
    git merge -q leasehold-merged/main
    test -f one
    test -f two
fi
leasehold stop
