# Sourced by every step: the working directory, reporting, cleanup and the installation of tools.
# shellcheck shell=bash
set -euo pipefail
exec </dev/null
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# The user's settings must not decide what is tested.
unset LEASEHOLD_STORE LEASEHOLD_ALLOW_COMMANDS LIONAGI_SCHEDULER_COMMAND_ALLOWLIST LIONAGI_STATE_DB_URL
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
# The tests run as another user, who must be able to read the build.
umask 022
mkdir -p "$target/ci"
as_user=$PWD/tests/support/as-user
export CARGO_TARGET_DIR=$target CARGO_TERM_COLOR=never PYTHONDONTWRITEBYTECODE=1
# Each crate is compiled once, so the incremental cache would only cost time.
[[ ${CI:-} != true ]] || export CARGO_INCREMENTAL=0

# A distribution's Python is usually better optimized than a version manager's, and starts without its shim.
if [[ ! -e $target/ci/python/python3 ]] && /usr/bin/python3 -c 'import sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null; then
    mkdir -p "$target/ci/python" && ln -sf /usr/bin/python3 "$target/ci/python"
fi
PATH=$target/ci/python:$PATH

say() { printf '== %s\n' "$*"; }
fail() { printf '!! %s\n' "$*" >&2; exit 1; }

# Lists a check that did not run in the summary of .ci/run.
note_skip() { printf '!! SKIPPED: %s\n' "$*" | tee -a "${CI_SKIPS:-/dev/null}" >&2; }

skip() {
    note_skip "$@"
    [[ ${CI:-} != true ]] || fail 'with CI=true, a skip is a failure'
}

skip_rest() { skip "$@"; exit 0; }

cleanup=
trap 'eval "$cleanup"' EXIT
at_exit() { cleanup="$(printf '%q ' "$@") || true; $cleanup"; }

# Two steps may need the same thing at once.
locked() { # NAME COMMAND...
    { flock 9 && "${@:2}"; } 9>"$target/ci/$1.lock"
}

# Runs a function once per .ci/run.
once() { locked "$1" unless_done "$1"; }

unless_done() {
    [[ -n ${CI_RUN:-} ]] || { "$1"; return; }
    [[ -e $CI_RUN/$1.done ]] || { "$1" && touch "$CI_RUN/$1.done"; }
}

apt_install() {
    local get=(flock "$target/ci/apt.lock" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=60)
    "${get[@]}" install -y --no-install-recommends "$@" >/dev/null 2>&1 ||
        { "${get[@]}" update && "${get[@]}" install -y --no-install-recommends "$@"; } >/dev/null
}

need() { # PROGRAM [DEBIAN_PACKAGE]
    command -v "$1" >/dev/null || apt_install "${2:-$1}"
}

# Installs pinned packages into a virtual environment of their own, and sets `venv` to it.
python_tool() { # NAME REQUIREMENT...
    venv=$target/venv-$1
    locked "venv-$1" fill_venv "${@:2}"
}

fill_venv() { # REQUIREMENT...
    [[ $(cat "$venv/installed" 2>/dev/null) != "$*" ]] || return 0
    { python3 -m venv --clear "$venv" || { apt_install python3-venv && python3 -m venv --clear "$venv"; }; } &&
        timeout 600 "$venv/bin/pip" --quiet --disable-pip-version-check install "$@" &&
        echo "$*" >"$venv/installed"
}

use_lionagi() {
    unset LEASEHOLD_LIONAGI_PYTHON LEASEHOLD_LIONAGI_VENV
    python_tool lionagi 'lionagi[studio,postgres]==0.36.0' || return
    export LEASEHOLD_LIONAGI_PYTHON=$venv/bin/python LEASEHOLD_LIONAGI_VENV=$venv
}

use_linters() { python_tool linters ruff==0.17.9 mypy==2.5.0; }

# Building for a test reuses the dependencies of the tests.
build_program() { cargo test --locked --quiet --no-run --test idle --message-format json-render-diagnostics >"$ARTIFACTS"; }

# Sets LEASEHOLD to the program, and ARTIFACTS to a file with Cargo's messages about its build.
use_program() {
    export ARTIFACTS=$target/ci/artifacts.json LEASEHOLD=${LEASEHOLD:-$target/debug/leasehold}
    once build_program || fail 'the program cannot be built'
}

build_wheel() {
    rm -rf "$target/wheels" &&
        "$venv/bin/maturin" build --locked --profile dev --features default --compression-method stored --out "$target/wheels"
}

use_maturin() { python_tool maturin maturin==1.17.3; }

# Provides what contrib/release needs to build for other systems.
use_cross_tools() {
    local sysroot version sources=lib/rustlib/src/rust/library
    # shellcheck disable=SC2046
    python_tool cross $(cat contrib/release-tools.txt) || return
    PATH=$venv/bin:$PATH
    sysroot=$(rustc --print sysroot) version=$(rustc --version | cut -d' ' -f2)
    [[ ! -d $sysroot/$sources ]] || return 0
    # conda-forge has the same sources, and the toolchain stays as it is.
    local own=$target/rust-src-$version
    if [[ -d $own/$sources ]] ||
        micromamba create --quiet --yes --no-deps --prefix "$own" --channel conda-forge "rust-src=$version" >/dev/null 2>&1; then
        __CARGO_TESTS_ONLY_SRC_ROOT=$(realpath "$own/$sources")
        export __CARGO_TESTS_ONLY_SRC_ROOT
    else
        rustup component add rust-src
    fi
}

# Sets `built` to a wheel with the tested program.
use_wheel() {
    use_maturin || return
    use_program
    CARGO=$PWD/.ci/lib/prebuilt once build_wheel || fail 'the wheel cannot be built'
    built=("$target"/wheels/leasehold-*.whl)
}

install_wheel() { "$venv/bin/pip" install --quiet --disable-pip-version-check --force-reinstall --no-deps --no-index "${built[0]}"; }

# Installs the real coding agents, and sets `agent_path` to the directories that have them and Node.
install_agents() {
    local modules=$target/agents/node_modules
    need npm &&
        mkdir -p "$target/agents" &&
        locked agents cp tests/agents/package.json "$target/agents" &&
        locked agents npm install --prefix "$target/agents" --loglevel error --no-audit --no-fund --ignore-scripts &&
        agent_path=$modules/@anthropic-ai/claude-code-linux-$(node -p process.arch):$modules/.bin:$(dirname "$(command -v node)")
}

# Installs the real coding agents, and runs a command in which they reach only the scripted model.
with_agents() { # DIRECTORY_OF_LEASEHOLD COMMAND...
    local scratch
    need ip iproute2
    install_agents

    # Not in /tmp, where Codex's sandbox allows all writes.
    scratch=$("$as_user" mktemp -d /var/tmp/leasehold-agents.XXXXXX)
    at_exit rm -rf "$scratch"
    AGENT_PATH=$1:$agent_path timeout 1500 tests/agents/run.sh "$scratch/run" "${@:2}"
}

# Runs `cargo test`, and reports the skips of tests/support/src/skips.rs and the time of each test.
cargo_test() {
    local log=$target/ci/cargo-test-${0##*/}.log reason
    TEST_TIMES=1 cargo test --locked --no-fail-fast "$@" 2>&1 | tee "$log" || {
        # A long log may be cut to its end.
        say 'the panics of this run'
        grep -A4 'panicked at' "$log" | cut -c1-500 | tail -n 80
        return 1
    }
    [[ -z ${CI_RUN:-} ]] || sed -En 's/^test (\S+) \.\.\. ok <([0-9.]+)s>$/\2 \1/p' "$log" >>"$CI_RUN/tests"
    while read -r reason; do skip "$reason"; done < <(sed -n 's/.*SKIPPED[: ]*//p' "$log" | sort -u)
}
