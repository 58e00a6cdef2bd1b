#!/bin/sh
# Usage: emulate.sh QEMU COMMAND...
# Runs COMMAND so that QEMU starts all arm64 programs. Needs root and Linux 6.7. Call it in a new PID and mount namespace.
set -eu
if [ "$1" != --inside ]; then
    # Only a new user namespace has its own table of emulators. All users stay who they are in it.
    unshare --user sleep infinity &
    while [ "$(readlink /proc/$!/ns/user)" = "$(readlink /proc/self/ns/user)" ]; do sleep 0.05; done
    for map in uid_map gid_map; do echo 0 0 65536 >/proc/$!/$map; done
    exec nsenter --user --target $! unshare --mount "$0" --inside "$@"
fi
table=/proc/sys/fs/binfmt_misc
header='\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00'
mask='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff'
mount -t binfmt_misc none $table
printf ':arm64:M::%s:%s:%s:FP' "$header" "$mask" "$2" >$table/register
shift 2
exec "$@"
