# shellcheck shell=bash
# Real projects for the tests of the real agents. Source common.sh first.

unpack() { tar xzf "$1" --strip-components 1 --no-same-owner; }

install_python() {
    # The agents' user cannot reach an interpreter in another home.
    /usr/bin/python3 -m venv .venv || { apt_install python3-venv && /usr/bin/python3 -m venv --clear .venv; }
    local pip=(.venv/bin/pip --quiet --disable-pip-version-check)
    "${pip[@]}" download --dest .. --no-deps --no-binary itsdangerous itsdangerous==2.2.0
    unpack ../itsdangerous-*.tar.gz
    "${pip[@]}" install --editable . --requirement requirements/tests.txt
}

install_node() {
    npm pack --silent --pack-destination .. json-schema-traverse@1.0.0 >/dev/null
    unpack ../json-schema-traverse-*.tgz
    npm install --silent --ignore-scripts --no-audit --no-fund
}

install_cargo() {
    mkdir ../cargo-home
    cp "${CARGO_HOME:-$HOME/.cargo}"/config* ../cargo-home 2>/dev/null || true
    export CARGO_HOME=$projects/cargo-home
    cargo info --quiet --registry crates-io same-file@1.0.6 >/dev/null
    unpack "$CARGO_HOME"/registry/cache/*/same-file-1.0.6.crate
    cargo fetch --quiet
}

# Installs each project in a repository below the new directory $projects.
use_projects() { # NAME...
    local name
    projects=$("${as_user:?}" mktemp -d /var/tmp/leasehold-projects.XXXXXX)
    at_exit rm -rf "$projects"
    for name; do
        mkdir "$projects/$name"
        (
            cd "$projects/$name" || exit
            "install_$name"
            printf '%s\n' .venv/ __pycache__/ node_modules/ .nyc_output/ coverage/ target/ Cargo.lock >.gitignore
            git init -q -b main
            git add .
            git -c user.name=user -c user.email=user@example.com commit -q --no-verify -m start
        )
    done
    chown -R --reference "$projects" "$projects"
}
