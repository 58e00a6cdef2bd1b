//! Tasks and workers outlast the login that they came from.

use testkit::bench::{Bench, on_sqlite};

use crate::worker::support::{done, typed};

/// Runs a line in a login whose runtime directory is `run`.
fn in_login(bench: &Bench, line: &str) -> String {
    done(bench, &format!("set -e; export XDG_RUNTIME_DIR=$HOME/run; mkdir -p run; {line}"))
}

#[test]
fn links_of_a_login_are_resolved_at_the_submit_and_others_stay() {
    on_sqlite(|bench| {
        let links = "mkdir -p v1/bin state/fnm_multishells; touch v1/bin/python; ln -s v1 profile
            ln -s ../v1 run/1; ln -s ../v1 run/2; ln -s ../../profile state/fnm_multishells/1; ln -s ../v1/bin/python run/python";
        in_login(bench, links);
        let add = |shell: u8| {
            let variables = format!(
                "PATH=$HOME/run/{shell}/bin:$HOME/profile/bin:/usr/bin:/bin A=$HOME/state/fnm_multishells/1 B=$HOME/run/python"
            );
            in_login(
                bench,
                &format!("export {variables}; lh add --key k -- 'echo $PATH $A $B >seen'"),
            )
        };
        assert_eq!(add(1), add(2), "the key matches from another shell");
        in_login(bench, "rm -r run state; lh worker --until-empty");
        let seen = "~/v1/bin:~/profile/bin:/usr/bin:/bin ~/v1 ~/run/python";
        assert_eq!(bench.lines("seen"), [seen.replace('~', done(bench, "echo ~").trim())]);
    });
}

#[test]
fn a_worker_keeps_the_programs_of_the_shell_that_started_it() {
    on_sqlite(|bench| {
        let id = bench.submit(&testkit::bench::sh("echo $PATH >seen"));
        in_login(bench, "mkdir v1; ln -s ../v1 run/1; PATH=$HOME/run/1:$PATH; lh start");
        bench.until_status(&id, "completed");
        done(bench, "lh stop");
        assert!(bench.lines("seen")[0].starts_with(bench.file("v1:").to_str().unwrap()));
    });
}

#[test]
fn what_has_vanished_is_replaced_and_named_in_the_log() {
    on_sqlite(|bench| {
        let shell = "export TMPDIR=$HOME/run/shell TMP=$HOME/run/shell OUT=$HOME/run/out SSH_AUTH_SOCK=$HOME/agent \
            DBUS_SESSION_BUS_ADDRESS=unix:path=$HOME/run/bus,guid=1 PATH=$HOME/run/bin:$PATH";
        let task = "'echo $TMPDIR $TMP $TEMP $OUT $SSH_AUTH_SOCK ${DBUS_SESSION_BUS_ADDRESS-unset} >>seen'";
        let add = "lh add --env TEMP=$HOME/run/own --name";
        in_login(bench, &format!("{shell}; {add} saved -- {task}"));
        in_login(bench, "touch new; TMP=$HOME SSH_AUTH_SOCK=$HOME/new lh worker --until-empty");
        // Without a snapshot, the variables are the worker's own.
        in_login(
            bench,
            &format!(
                "{shell}; LEASEHOLD_SAVE_ENV=false {add} bare -- {task}; lh worker --until-empty"
            ),
        );
        let seen = bench.lines("seen").join("\n").replace(done(bench, "echo ~").trim(), "~");
        assert_eq!(
            seen,
            "/tmp ~ ~/run/own ~/run/out ~/new unset\n/tmp /tmp ~/run/own ~/run/out unset"
        );

        let (code, out, err) = typed(bench, "lh log saved");
        assert_eq!((code, out.as_str(), err.lines().count()), (0, "", 5), "{err}");
        assert!(err.contains("run/shell is gone, so the task got /tmp"), "{err}");
        assert!(err.contains("run/bin in PATH is gone"), "{err}");
    });
}

#[test]
fn a_merge_does_not_need_the_temporary_directory_of_its_shell() {
    on_sqlite(|bench| {
        let line = "set -e; git init -qb main shop; cd shop; git config user.name t; git config user.email t@example.com
            git commit -q --allow-empty -m First; mkdir ~/scratch
            TMPDIR=~/scratch lh add --name page --merge --check true 'touch page'; rmdir ~/scratch
            lh worker --until-empty; git ls-tree --name-only leasehold-merged/main >~/seen";
        done(bench, line);
        assert_eq!(bench.lines("seen"), ["page"]);
    });
}

#[test]
fn a_forwarded_agent_is_a_warning_for_a_worker_that_fetches_over_ssh() {
    on_sqlite(|bench| {
        for (variables, url, warns) in [
            ("SSH_CONNECTION=x", "git@git.example:team/", true),
            ("SSH_CONNECTION=x", "https://git.example/team/", false),
            ("SSH_CONNECTION=x SSH_AGENT_PID=1", "ssh://git.example/team/", false),
            ("", "git@git.example:team/", false),
        ] {
            let start = format!(
                "export SSH_AUTH_SOCK=$HOME/agent {variables}; lh start --allow-repository {url}"
            );
            // `doctor` judges the worker, and not its own shell.
            let (code, out, err) =
                typed(bench, &format!("({start}); lh doctor; code=$?; lh stop; exit $code"));
            assert_eq!(code, 0, "{out}{err}");
            let warnings = [out, err].map(|text| text.contains("forwarded SSH agent"));
            assert_eq!(warnings, [warns; 2], "{variables} {url}");
        }
    });
}
