#!/bin/sh
# Installs leasehold from a release. `leasehold init --remote` runs it too, to get the program for a box.
set -eu

usage() {
    cat <<'END'
Usage: install.sh [--prefix DIRECTORY] [--version VERSION] RELEASE

Installs leasehold from RELEASE, a directory or a URL that has the archives and SHA256SUMS.

  --prefix DIRECTORY   install into its bin/ and share/ instead of those in ~/.local
  --version VERSION    choose among several versions
  --print-for SYSTEM   only print the program for a system such as 'Linux aarch64'
END
}

fail() {
    printf 'install.sh: %s\n' "$*" >&2
    exit 1
}

has() { command -v "$1" >/dev/null 2>&1; }

target_of() { # SYSTEM
    case $1 in
    'Linux x86_64') echo x86_64-unknown-linux-musl ;;
    'Linux aarch64' | 'Linux arm64') echo aarch64-unknown-linux-musl ;;
    'Darwin x86_64') echo x86_64-apple-darwin ;;
    'Darwin arm64') echo aarch64-apple-darwin ;;
    *) fail "there is no leasehold for $1: it needs Linux or macOS, on x86-64 or arm64" ;;
    esac
}

fetch() { # NAME
    case $release in
    /*) [ -f "$release/$1" ] && cat "$release/$1" ;;
    *)
        if has curl; then
            curl --fail --silent --show-error --location --globoff --connect-timeout 20 --speed-limit 1 --speed-time 60 "$release/$1"
        elif has wget; then
            wget -q -T 60 -O - "$release/$1"
        else
            fail 'a download needs curl or wget'
        fi
        ;;
    esac >"$work/$1" || fail "cannot get $1 from $release"
}

checksum() { # FILE
    if has sha256sum; then sha256sum; else shasum -a 256; fi <"$1" | cut -d ' ' -f 1
}

# Unpacks the verified archive for a system, and sets `unpacked` to its directory.
unpack() { # SYSTEM
    target=$(target_of "$1")
    has sha256sum || has shasum || fail 'verifying an archive needs sha256sum or shasum'
    fetch SHA256SUMS
    found=$(tr -d '\r*' <"$work/SHA256SUMS" | grep -E "^[0-9a-f]{64} +leasehold-[0-9A-Za-z.+-]+-$target\\.tar\\.gz\$" |
        grep -F " leasehold-${version:+$version-$target}") || fail "$release has no leasehold${version:+ $version} for $1"
    [ "$(echo "$found" | wc -l)" -eq 1 ] || fail "$release has several versions for $1: choose one with --version"
    archive=${found##* }
    fetch "$archive"
    [ "$(checksum "$work/$archive")" = "${found%% *}" ] || fail "$archive does not match its checksum, so nothing was installed"
    tar -xzf "$work/$archive" -C "$work" || fail "cannot unpack $archive into $work"
    unpacked=$work/${archive%.tar.gz}
    [ -f "$unpacked/leasehold" ] || fail "$archive has no program"
}

copy() { # FROM TO
    mkdir -p "${2%/*}" && cat "$1" >"$2"
}

install_program() {
    # A running worker keeps its old file, and nobody sees half of the new one.
    new=$prefix/bin/.leasehold.$$
    { copy "$unpacked/leasehold" "$new" && chmod 755 "$new"; } || fail "cannot write to $prefix/bin: choose another place with --prefix"
    installed=$("$new" --version) || fail 'the program does not run on this machine, so nothing was installed'
    [ ! -d "$prefix/bin/leasehold" ] || fail "$prefix/bin/leasehold is a directory"
    [ ! -e "$prefix/bin/leasehold" ] || is_upgrade=yes
    mv -f "$new" "$prefix/bin/leasehold"
}

install_extras() {
    copy "$unpacked/completions/leasehold.bash" "$prefix/share/bash-completion/completions/leasehold" &&
        copy "$unpacked/completions/_leasehold" "$prefix/share/zsh/site-functions/_leasehold" &&
        copy "$unpacked/completions/leasehold.fish" "$prefix/share/fish/vendor_completions.d/leasehold.fish" &&
        mkdir -p "$prefix/share/man/man1" && cp "$unpacked"/man/*.1 "$prefix/share/man/man1"
}

# `leasehold init --remote` reads this. The file is private, since a URL may have a password.
remember_release() {
    record=${XDG_DATA_HOME:-${HOME:-/nonexistent}/.local/share}/leasehold/release
    mkdir -p "${record%/*}" && (umask 077 && printf '%s\n' "$release" >"$record")
}

report() {
    printf 'installed %s as %s\n' "$installed" "$prefix/bin/leasehold"
    case :$PATH: in
    *:"$prefix/bin":* | *:"$prefix/bin/":*)
        first=$(command -v leasehold)
        [ "$(checksum "$first")" = "$(checksum "$prefix/bin/leasehold")" ] ||
            printf 'warning: %s comes first in your PATH, so remove that one\n' "$first"
        ;;
    *) printf '%s\n' "add this to your shell's startup file: export PATH=\"$prefix/bin:\$PATH\"" ;;
    esac
    if [ -n "$is_upgrade" ]; then
        [ "$(uname -s)" != Linux ] || echo 'move a running worker to the new program with: leasehold restart --local'
        echo 'if you use a box, upgrade it with: leasehold init --remote HOST --install'
    fi
    echo 'check this machine with: leasehold doctor'
}

# Nothing runs before the last line has arrived, so the script can be piped to sh.
main() {
    prefix=${HOME:+$HOME/.local} version='' other_system='' release='' is_upgrade='' new='' are_options=yes
    while [ $# -gt 0 ]; do
        case $are_options:$1 in
        yes:-h | yes:--help) usage && exit ;;
        yes:--prefix=* | yes:--version=*)
            word=$1 && shift && set -- "${word%%=*}" "${word#*=}" "$@"
            continue
            ;;
        yes:--prefix | yes:--version | yes:--print-for)
            [ -n "${2-}" ] || fail "$1 needs a value"
            case $1 in --prefix) prefix=$2 ;; --version) version=${2#v} ;; *) other_system=$2 ;; esac
            shift
            ;;
        yes:--) are_options=no ;;
        yes:-*) fail "unknown option $1: see --help" ;;
        *) [ -z "$release" ] || fail 'give only one release' && release=$1 ;;
        esac
        shift
    done
    [ -n "$release" ] || { usage >&2 && exit 2; }
    case $release in
    *.tar.gz) fail "$release is an archive: name its directory, which also has SHA256SUMS" ;;
    http://* | https://* | file://*) release=${release%/} ;;
    *)
        [ -d "$release" ] || fail "the release $release is no directory and no URL"
        release=$(CDPATH='' cd -- "$release" && pwd)
        ;;
    esac
    work=$(mktemp -d "${TMPDIR:-/tmp}/leasehold-install.XXXXXX")
    trap 'rm -rf "$work" ${new:+"$new"}' EXIT
    trap 'exit 130' INT TERM HUP
    unpack "${other_system:-$(uname -sm)}"
    if [ -n "$other_system" ]; then
        cat "$unpacked/leasehold"
        return
    fi
    case $prefix in
    '') fail 'HOME is not set: choose a place with --prefix' ;;
    \~ | \~/*) prefix=$HOME${prefix#?} ;;
    [!/]*) prefix=$PWD/$prefix ;;
    esac
    prefix=${prefix%/}
    install_program
    install_extras || echo "warning: cannot install the completions and man pages in $prefix/share" >&2
    remember_release 2>/dev/null || true
    report
}

main "$@"
