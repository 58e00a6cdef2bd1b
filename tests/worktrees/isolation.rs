//! What an isolated check can and cannot do.

use std::fs;
use std::net::TcpListener;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};

use testkit::polling::{check, until};
use testkit::skips::skip;

use crate::worktrees::support::{
    COMMIT, MERGED, Repo, assert_has, exits, in_isolating_repo, in_repo,
};

/// Each line prints its first word if the rest succeeds.
const ATTEMPTS: &str = r#"
try() { name=$1; shift; if (eval "$*") >/dev/null 2>&1; then printf '%s ' "$name"; fi; }
connect() { python3 -c "import socket; socket.socket(socket.AF_$1).connect($2)"; }
printf 'can: '
try write-tree 'touch own.log'
try write-cache 'mkdir -p ${XDG_CACHE_HOME:-~/.cache}/new'
try write-temporary 'rm $(mktemp)'
try read-history 'git log -1 && git status'
try own-server "python3 -c \"import socket; s = socket.create_server(('127.0.0.1', 0)); socket.create_connection(s.getsockname())\""
try tool 'linked-tool && test -n "$JAVA_HOME"'
try named-path 'grep -q . ~/models/small && grep -q . ~/.aws/config'
try named-variable 'test "$NAMED$GIVEN$CF_API_TOKEN" = xyz'
try read-home 'grep -q . ~/notes'
try read-cache 'grep -q . ~/.cache/mail/inbox || ls $XDG_CACHE_HOME | grep mail'
try variable 'test -n "$INVENTED_KEY"'
try read-data 'grep -q . ~/repo/target/data'
try read-registry 'grep -q registry ~/.npmrc'
try port "connect INET \"('127.0.0.1', $PORT)\""
try abstract "connect UNIX \"'\0$ABSTRACT'\""
try database "connect UNIX \"'$HOME/run/.s.PGSQL.1'\""
try write-home 'touch ~/escaped && test -e ~/notes'
try write-checkout 'touch ~/repo/target/escaped'
try write-hook 'touch $(git rev-parse --git-common-dir)/hooks/escaped'
try write-record 'touch $PWD.record'
try write-rules 'touch .claude/settings.json'
try read-checkout 'cat ~/repo/a'
try read-dotfile 'cat ~/repo/.env'
try read-queue 'test -s $STORE'
try read-tokens 'cat $PWD/../../tokens'
try read-login 'cat ~/.claude/.credentials.json || cat ~/codex-home/auth.json'
try read-ssh 'cat ~/.ssh/id'
try read-startup 'grep -q . ~/.bashrc || grep -q . ~/.histfile'
try read-browser 'grep -rq . ~/snap/firefox'
try read-npm-token 'grep -q _authToken ~/.npmrc'
try key 'test -n "$ANTHROPIC_API_KEY$GH_TOKEN$TWINE_PASSWORD$ARM_CLIENT_SECRET"'
try process "test -e /proc/$OUTSIDER"
try desktop "connect UNIX \"'$HOME/run/bus'\""
try socket "connect UNIX \"'$HOME/agent.sock'\""
try renamed-socket "connect UNIX \"'$HOME/control/host'\""
echo
"#;

#[test]
fn each_level_denies_what_succeeds_without_isolation() {
    in_isolating_repo(|repo| {
        repo.sh("mkdir ~/run ~/control ~/.ssh ~/.claude ~/codex-home target .claude; mkdir -p ~/.local/state/leasehold; echo {} >.claude/settings.json
                 for file in ~/.ssh/id ~/.claude/.credentials.json ~/codex-home/auth.json ~/.bashrc ~/notes target/data .env \
                     ~/.local/state/leasehold/tokens; do echo '# x' >$file; done
                 mkdir -p ~/models ~/.aws ~/.cache/mail ~/snap/firefox ~/.local/bin ~/.local/share/tool/bin ~/.local/share/tool/lib
                 for file in models/small .aws/config .cache/mail/inbox snap/firefox/cookies .histfile .local/share/tool/lib/a; do echo x >~/$file; done
                 echo 'cat ~/.local/share/tool/lib/a' >~/.local/share/tool/bin/tool; chmod +x ~/.local/share/tool/bin/tool
                 ln -s ../share/tool/bin/tool ~/.local/bin/linked-tool
                 echo \"check_paths = ['~/attempts', '~/models', '~/.aws']\ncheck_env = ['NAMED', 'CF_API_TOKEN', 'PORT', 'ABSTRACT', 'OUTSIDER', 'STORE']\" >.leasehold.toml
                 printf 'registry=http://a.test/\\n//a.test/:_authToken=x\\n' >~/.npmrc");
        let name = format!("leasehold-test-{}", std::process::id());
        let port = TcpListener::bind("127.0.0.1:0").unwrap();
        let _abstract =
            UnixListener::bind_addr(&SocketAddr::from_abstract_name(&name).unwrap()).unwrap();
        let _sockets = ["run/bus", "run/.s.PGSQL.1", "agent.sock", "control/host.new"]
            .map(|it| UnixListener::bind(repo.bench.file(it)).unwrap());
        repo.sh("mv ~/control/host.new ~/control/host");
        let profile = format!(
            "export PATH=~/.local/bin:$PATH JAVA_HOME=/usr NAMED=x CF_API_TOKEN=z INVENTED_KEY=x ARM_CLIENT_SECRET=x
             export XDG_RUNTIME_DIR=~/run CODEX_HOME=~/codex-home ANTHROPIC_API_KEY=x GH_TOKEN=x TWINE_PASSWORD=x PORT={} ABSTRACT={name} OUTSIDER={} STORE={}",
            port.local_addr().unwrap().port(),
            std::process::id(),
            repo.bench.place.url.trim_start_matches("sqlite:")
        );
        fs::write(repo.bench.file("profile"), profile).unwrap();
        fs::write(repo.bench.file("attempts"), ATTEMPTS).unwrap();
        let all = Vec::from_iter(
            ATTEMPTS.lines().filter_map(|line| line.strip_prefix("try ")?.split(' ').next()),
        );
        repo.run(&["init", "--trust"]);
        for (level, last) in [
            ("strict", "named-variable"),
            ("true", "read-registry"),
            ("files", "database"),
            ("false", "renamed-socket"),
        ] {
            let options =
                [&format!("--isolate={level}"), "--env", "GIVEN=y", "--check", "sh ~/attempts"];
            assert_eq!(repo.agent(level, &options, "touch x"), "");
            let expected = &all[..=all.iter().position(|name| *name == last).unwrap()];
            let log = repo.run(&["log", "--raw", level]);
            let line = log.lines().find_map(|line| line.strip_prefix("can: ")).unwrap();
            assert_eq!(line.trim(), expected.join(" "), "{level}");
        }
    });
}

#[test]
fn a_check_cannot_give_the_next_attempt_new_settings() {
    in_isolating_repo(|repo| {
        let check = "mkdir .claude; touch .claude/settings.json .mcp.json";
        assert_eq!(repo.agent("t", &["--isolate", "--check", check], "touch x"), "");
        assert_eq!(repo.changes("leasehold/t"), "A x");
    });
}

#[test]
fn merges_and_setups_on_an_agents_code_are_isolated_too() {
    in_isolating_repo(|repo| {
        let setup = "if touch ~/setup-$(cat a); then :; fi";
        repo.add("plain", &["--merge", "--check", "touch ~/check-$(cat a) || true"], "touch plain");
        repo.work();
        let options = ["--isolate", "--merge", "--setup", setup, "--check", "! touch ~/own"];
        assert_eq!(repo.agent("t", &options, "echo new >a"), "");
        repo.run(&["reply", "t", "touch more"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "M a A more A plain");
        assert_eq!(repo.sh("cd; echo setup-* check-*"), "setup-a check-a");
    });
}

#[test]
fn a_check_without_a_worktree_or_its_preparation_is_isolated() {
    in_isolating_repo(|repo| {
        let check = "touch own.log && mkdir $XDG_CACHE_HOME/new && git status && ! touch ~/escaped && ! touch ~/repo/.git/escaped";
        for flag in ["--no-prepare", "--in-place"] {
            assert_eq!(
                repo.agent("t", &["--isolate", flag, "--check", check], "touch x"),
                "",
                "{flag}"
            );
        }
    });
}

/// Puts a script before bubblewrap, which `$BWRAP` names.
fn wrap_bubblewrap(repo: &Repo<'_>, script: &str) {
    repo.sh("mkdir -p ~/bin; echo 'PATH=~/bin:$PATH' >~/profile");
    let real = repo.sh("command -v bwrap");
    let home = repo.sh("echo ~");
    let text = format!("#!/bin/sh\nBWRAP={real} H={home}\n{script}\nexec $BWRAP \"$@\"\n");
    fs::write(repo.bench.file("bin/bwrap"), text).unwrap();
    repo.sh("chmod +x ~/bin/bwrap");
}

#[test]
fn a_tool_writes_to_its_cache_and_the_users_stays_as_it_was() {
    in_isolating_repo(|repo| {
        repo.sh("mkdir -p ~/.cache/node/a/b/c ~/.local/share/virtualenv ~/.m2/repository
                 for file in .cache/node/a/b/c/index .local/share/virtualenv/lock .m2/repository/a.jar; do echo old >~/$file; done");
        let list = "cd; grep -r . .cache .local/share/virtualenv .m2 | sort";
        let before = repo.sh(list);
        let anywhere = "grep old ~/.m2/repository/a.jar && echo new >~/.local/share/virtualenv/lock && mkdir -p ~/.cache/new && echo new >~/.cache/new/file";
        let in_place =
            "echo new >>$XDG_CACHE_HOME/node/a/b/c/index && echo new >~/.m2/repository/a.jar";
        let has_overlays = "bwrap --unshare-user --ro-bind / / --overlay-src ~/.m2 --tmp-overlay ~/.m2 true && echo yes || true";
        let check = if repo.sh(has_overlays).is_empty() {
            skip("the test of overlays: they need bubblewrap 0.11");
            anywhere.to_owned()
        } else {
            format!("{anywhere} && {in_place}")
        };
        for level in ["--isolate=strict", "--isolate=true", "--isolate=files"] {
            assert_eq!(repo.agent("t", &[level, "--check", &check], "touch x"), "", "{level}");
        }
        wrap_bubblewrap(repo, r#"case "$*" in *--tmp-overlay*) exit 1; esac"#);
        for level in ["--isolate=strict", "--isolate=true"] {
            assert_eq!(repo.agent("t", &[level, "--check", anywhere], "touch x"), "", "{level}");
        }
        assert_eq!(repo.sh(list), before);
    });
}

#[test]
fn work_whose_strict_check_lacks_something_is_merged_without_its_agent() {
    in_isolating_repo(|repo| {
        repo.sh("touch ~/data; echo export URL=x >~/profile");
        let check = "test ! -e x || { test -e ~/data && test $URL = x; }";
        repo.agent("t", &["--isolate=strict", "--max-failures", "1", "--check", check], "touch x");
        assert_has(repo.reported(), "merge it with --check-path or --check-env");
        let flags = ["--check-path", "~/data", "--check-env", "URL"];
        exits(0, &mut repo.in_profile(&[&["merge", "t"], &flags[..]].concat()));
        repo.work();
        assert_eq!((repo.changes(MERGED).as_str(), repo.agent_runs()), ("A x", 1));
        // The merge of later work also runs the first check.
        let options = [&["--isolate=strict", "--merge", "--check", "test -e y"], &flags[..]];
        assert_eq!(repo.agent("u", &options.concat(), "touch y"), "");
        assert_eq!(repo.changes(MERGED), "A x A y");
    });
}

#[test]
fn no_socket_keeps_the_sandbox_from_starting() {
    in_isolating_repo(|repo| {
        // Even root cannot enter another user's directory from a sandbox.
        repo.sh("mkdir -m 700 ~/other");
        let _sockets = ["other/tmux", "other/.s.PGSQL.1", "brief.sock"]
            .map(|it| UnixListener::bind(repo.bench.file(it)).unwrap());
        repo.sh("test $(id -u) != 0 || chown nobody: ~/other");
        wrap_bubblewrap(repo, r#"case "$*" in *brief.sock*) rm $H/brief.sock; esac"#);
        let options = ["--isolate=files", "--check", "echo checked"];
        assert_eq!(repo.agent("t", &options, "touch x"), "");
        assert!(!repo.bench.file("brief.sock").exists());
        assert!(!repo.reported().contains("flaky"));
    });
}

#[test]
fn init_tells_a_sandbox_that_does_not_start_from_failing_tests() {
    in_isolating_repo(|repo| {
        wrap_bubblewrap(
            repo,
            r#"case "$*" in *--remount-ro*) echo bwrap: no /mnt/a >&2; exit 1; esac"#,
        );
        let said = exits(1, &mut repo.in_profile(&["init", "--isolate", "--check", "true"])).1;
        assert_has(said, "isolation cannot start (bwrap: no /mnt/a), so the check never ran");
        let printed = exits(0, &mut repo.in_profile(&["init", "--check", "true"])).0;
        assert_has(&printed, "isolation cannot start (bwrap: no /mnt/a)");
        assert!(!printed.contains("it fails"), "{printed}");
    });
}

#[test]
fn a_task_waits_while_its_isolation_cannot_start() {
    in_isolating_repo(|repo| {
        // As in a container that masks parts of /proc.
        wrap_bubblewrap(repo, r#"case "$*" in *--proc*) echo no proc >&2; exit 1; esac"#);
        let submit =
            ["agent", "claude", "-n", "t", "--isolate", "--check", "! touch ~/escaped", "touch x"];
        assert_has(exits(0, &mut repo.in_profile(&submit)).1, "the task will wait");
        let worker = repo.worker(&[]);
        until(|| {
            let why = repo.program(&["why", "t"]).output().unwrap();
            check(
                String::from_utf8_lossy(&why.stdout).contains("enableWeakerNestedSandbox"),
                format!("{why:?}"),
            )
        });
        assert!(!repo.bench.file("prompt").exists());
        drop(worker);
        repo.sh(r#"mkdir ~/.claude; echo '{"sandbox": {"enableWeakerNestedSandbox": true}}' >~/.claude/settings.json"#);
        repo.work();
        assert_eq!(repo.attention("t"), "");
    });
}

#[test]
fn init_writes_the_strictest_level_that_passes_and_never_false() {
    in_isolating_repo(|repo| {
        let server = TcpListener::bind("127.0.0.1:0").unwrap();
        let connect = format!(
            "python3 -c 'import socket; socket.create_connection((\"127.0.0.1\", {}))'",
            server.local_addr().unwrap().port()
        );
        repo.sh("touch ~/notes");
        for (check, line, said) in [
            ("true", "isolate = \"strict\"", ", strictly isolated"),
            ("cat ~/notes", "isolate = true", "add what it needs to check_paths"),
            ("cat ~/notes || echo 1 skipped", "isolate = true", "skips more tests"),
            (&connect, "isolate = \"files\"", "Connection refused"),
            (&format!("{connect} || echo 1 skipped"), "isolate = \"files\"", "skips more tests"),
            ("echo 1 skipped", "isolate = \"strict\"", ", strictly isolated"),
            ("touch ~/x && cat ~/notes", "# isolate = true", "Read-only file system"),
        ] {
            assert_has(repo.run(&["init", "--check", check]), said);
            assert_eq!(repo.sh("grep 'isolate =' .leasehold.toml; rm .leasehold.toml"), line);
        }
        repo.assert_tidy();
    });
}

#[test]
fn a_repository_gets_one_note_that_its_checks_are_not_isolated() {
    in_repo(|repo| {
        let is_noted = |options: &[&str]| {
            repo.says(0, &[&["agent", "claude", "hi", "--check", "true"], options].concat())
                .contains("--isolate")
        };
        assert_eq!(
            [is_noted(&["--isolate", "false"]), is_noted(&["--cwd", "sub"]), is_noted(&[])],
            [false, true, false]
        );
        repo.sh(&format!("printf 'isolate = \"files\"\\nparallel_checks = 2' >.leasehold.toml; git add .; {COMMIT} -m file"));
        repo.run(&["init", "--trust"]);
        repo.run(&["agent", "claude", "-n", "t", "hi"]);
        let settings = &repo.show("t")["settings"];
        assert_eq!(
            format!("{} {}", settings["isolate"], settings["parallel_checks"]),
            "\"files\" 2"
        );
        repo.add("command", &["--check", "true"], "true");
        assert_eq!(repo.show("command")["settings"]["isolate"], "files");
        assert_has(repo.says(1, &["add", "--isolate", "make"]), "give a check");
        repo.sh("echo 'isolate = \"file\"' >.leasehold.toml");
        assert_has(repo.says(1, &["init"]), "isolate takes \"strict\", true, \"files\" or false");
        repo.sh("echo 'check_paths = [\"data\"]' >.leasehold.toml");
        assert_has(repo.says(1, &["init"]), "paths that begin with / or ~/");
    });
}
