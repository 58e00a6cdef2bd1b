#!/bin/sh
# Usage: emulate.sh QEMU COMMAND...
# Runs COMMAND so that QEMU starts all arm64 programs. Call it in a new user and mount namespace, on Linux 6.7 or later.
set -eu
table=/proc/sys/fs/binfmt_misc
header='\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00'
mask='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff'
mount -t binfmt_misc none $table
printf ':arm64:M::%s:%s:%s:FP' "$header" "$mask" "$1" >$table/register
shift
# The command must not be root, even of this namespace.
exec unshare --map-user 1000 --map-group 1000 "$@"
