# Finds, starts or installs a PostgreSQL server for the tests.
# shellcheck shell=bash

DATABASE=leasehold_test
OLDEST_POSTGRES=150000

sql() { # PORT DATABASE STATEMENT: as the superuser, without a password
    PGCONNECT_TIMEOUT=5 psql -X -w -h 127.0.0.1 -p "$1" -U postgres -d "$2" -v ON_ERROR_STOP=1 -tAc "$3"
}

serves() { # PORT: whether a server that is new enough trusts us there
    local version
    version=$(sql "$1" postgres 'SHOW server_version_num' 2>/dev/null) || return 1
    ((version >= OLDEST_POSTGRES))
}

server_programs() { # where initdb and pg_ctl are; version 15 if there are several
    local bin found=
    for bin in /usr/lib/postgresql/*/bin /usr/lib/postgresql/15/bin; do
        [[ -x $bin/initdb && -x $bin/pg_ctl ]] && found=$bin
    done
    [[ -n $found ]] || found=$(command -v initdb) || return 1
    printf '%s\n' "${found%/initdb}"
}

start_installed_cluster() {
    command -v pg_lsclusters >/dev/null || return 0
    local version name port status
    while read -r version name port status _; do
        [[ $port == 5432 && $status == down* ]] || continue
        say "starting the cluster $version/$name"
        pg_ctlcluster --skip-systemctl-redirect "$version" "$name" start || true
    done < <(pg_lsclusters -h)
}

server_user() { id -un postgres 2>/dev/null || echo nobody; }

as_server() { # a server refuses to run as root
    if [[ $(id -u) == 0 ]]; then (cd / && runuser -u "$(server_user)" -- "$@"); else "$@"; fi
}

start_own_cluster() { # [DIRECTORY_OF_INITDB [SERVER_OPTIONS]]: sets `own_port`
    # Below the ephemeral ports: a closed connection of an earlier test could still hold one of those. Two steps may
    # start a server at once, so each begins its search elsewhere.
    local bin=${1:-} port=$((15000 + $$ % 10000))
    [[ -n $bin ]] || bin=$(server_programs) || fail "initdb is nowhere to be found"
    while (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do port=$((port + 1)); done
    own_cluster=$(mktemp -d "${TMPDIR:-/tmp}/leasehold-postgres.XXXXXX")
    at_exit rm -rf "$own_cluster"
    [[ $(id -u) != 0 ]] || chown "$(server_user)" "$own_cluster"
    say "making a cluster of our own on port $port"
    as_server "$bin/initdb" -D "$own_cluster/data" -U postgres --auth=trust --no-sync -E UTF8 --locale=C.UTF-8 >/dev/null
    as_server "$bin/pg_ctl" -D "$own_cluster/data" -l "$own_cluster/log" -w -t 60 \
        -o "-p $port -c listen_addresses=127.0.0.1 -k $own_cluster ${2:-}" start >/dev/null ||
        { cat "$own_cluster/log" >&2; fail "the cluster does not start"; }
    at_exit as_server "$bin/pg_ctl" --silent -D "$own_cluster/data" -m immediate stop
    own_port=$port
}

# As `use_postgres`, with servers in memory if there is room. Most tests create and drop a store, which is slow on a disk.
use_postgres_in_memory() {
    local free_kib
    free_kib=$(df --output=avail -k /dev/shm 2>/dev/null | tail -n 1) || free_kib=0
    if [[ -z ${TEST_DATABASE_URL:-} ]] && ((free_kib > 4 << 20)) && server_programs >/dev/null; then
        need psql postgresql-client
        export TEST_DISPOSABLE_SERVERS=1
        # One for each test that runs workers, and the last for all other tests.
        for _ in $(seq 0 "$RUST_TEST_THREADS"); do
            export TEST_WORKER_DATABASE_URLS+=" ${TEST_DATABASE_URL:-}"
            # The stores are dropped too soon to gain from a vacuum.
            TMPDIR=/dev/shm start_own_cluster '' '-c autovacuum=off -c max_connections=200 -c max_wal_size=128MB'
            use_database "$own_port"
        done
    else
        use_postgres
    fi
}

# Sets TEST_DATABASE_URL.
use_postgres() {
    need psql postgresql-client
    if [[ -n ${TEST_DATABASE_URL:-} ]]; then
        say "TEST_DATABASE_URL is set: its server is used"
        return
    fi
    local port=5432
    serves 5432 || server_programs >/dev/null || apt_install postgresql ||
        fail 'no PostgreSQL server: install version 15 or later, or set TEST_DATABASE_URL'
    serves 5432 || start_installed_cluster
    # A cluster as Debian makes it asks for passwords; then one of our own is used.
    if ! serves 5432; then
        start_own_cluster ''
        port=$own_port
        serves "$port" || fail "the server on port $port is older than version 15"
    fi
    use_database "$port"
}

create_database() { # PORT
    [[ -n $(sql "$1" postgres "SELECT 1 FROM pg_database WHERE datname = '$DATABASE'") ]] ||
        sql "$1" postgres "CREATE DATABASE $DATABASE" >/dev/null
}

use_database() { # PORT
    local port=$1
    locked database create_database "$port"
    export TEST_DATABASE_URL=postgres://postgres@127.0.0.1:$port/$DATABASE
    say "PostgreSQL $(sql "$port" "$DATABASE" 'SHOW server_version') on port $port"
}
