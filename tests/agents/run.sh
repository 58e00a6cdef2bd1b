#!/bin/sh
# Usage: AGENT_PATH=DIR[:DIR] run.sh NEW_DIRECTORY COMMAND...
# Runs COMMAND in a new git repository, with only loopback, a fresh home, dummy keys and the mock.
set -eu
if [ "$1" != --inside ]; then
    mkdir "$1"; root=$(realpath "$1"); shift
    # Root becomes an ordinary user once the namespaces exist. Others need a user namespace to create them.
    if [ "$(id -u)" = 0 ]; then user=; chown "${TEST_USER:-nobody}" "$root"; else user=--map-root-user; export TEST_USER=root; fi
    # The namespace of processes ends whatever COMMAND leaves behind.
    # faketime leaves semaphores named after process ids in /dev/shm, so that is private too.
    exec unshare ${user:+"$user"} --net --pid --fork --kill-child --mount-proc \
        sh -ec 'ip link set lo up; mount -t tmpfs tmpfs /dev/shm; "$@"; exit' - "$(dirname "$0")/../support/as-user" env -i \
        PATH="$AGENT_PATH:/usr/local/bin:/usr/bin:/usr/sbin" LANG=C.UTF-8 SHELL=/bin/bash \
        MOCK="$root" HOME="$root/home" TMPDIR="$root/tmp" LEASEHOLD_LOCK_DIR="$root/locks" \
        sh "$(realpath "$0")" --inside "$@"
fi
shift
export XDG_CONFIG_HOME="$HOME/.config" XDG_STATE_HOME="$HOME/.local/state" XDG_DATA_HOME="$HOME/.local/share"
export XDG_CACHE_HOME="$HOME/.cache" XDG_RUNTIME_DIR="$TMPDIR"
export ANTHROPIC_BASE_URL=http://127.0.0.1:8099 ANTHROPIC_API_KEY=dummy-anthropic OPENAI_API_KEY=dummy-openai
export CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC=1 DISABLE_TELEMETRY=1 DISABLE_AUTOUPDATER=1
mkdir -p "$HOME/.codex" "$HOME/.claude" "$XDG_CONFIG_HOME/leasehold" "$TMPDIR" "$MOCK/project"
cat >"$HOME/.codex/config.toml" <<END
model_provider = "mock"
check_for_update_on_startup = false
analytics.enabled = false
features.plugins = false
model_providers.mock = { name = "mock", base_url = "$ANTHROPIC_BASE_URL/v1", env_key = "OPENAI_API_KEY" }
END
python3 "$(dirname "$0")/mock_model.py" 8099 "$MOCK" 2>"$MOCK/mock.log" &
until ss -Hltn 'sport = 8099' | grep -q .; do kill -0 $!; sleep 0.1; done
cd "$MOCK/project"
git init -q -b main
git -c user.name=user -c user.email=user@example.com commit -q --allow-empty -m start
"$@" || exit
