//! A new tree is a working project, and its check sees its code.

use crate::worktrees::support::{COMMIT, Repo, assert_has, exits, in_repo};

/// Commits the package `app`, and creates a virtual environment with the dependency `dep` and the script `show`.
/// `install` runs with `$site` and `$info`, the package directory and the `.dist-info`.
fn python_project(repo: &Repo<'_>, venv: &str, install: &str) {
    repo.sh(&format!(
        r#"mkdir -p src/app; echo 'from ._version import *; VALUE = "old"' >src/app/__init__.py; touch src/app/_version.py
        printf '[project]\nname = "app"\ndependencies = []\n' >pyproject.toml
        printf '.venv/\n__pycache__/\n_version.py\nbuild/\n*.so\n' >>.gitignore; git add .; {COMMIT} -m app
        python3 -m venv --without-pip {venv}; venv=$(realpath {venv}); site=$(echo "$venv"/lib/*/site-packages)
        touch "$site/dep.py"; info=$site/app-1.dist-info; mkdir "$info"
        origin() {{ echo "{{\"dir_info\": {{\"editable\": $1}}, \"url\": \"file://$PWD\"}}" >"$info/direct_url.json"; }}
        printf '#!%s\nimport app, dep; print(app.VALUE)\n' "$venv/bin/python" >"$venv/bin/show"; chmod +x "$venv/bin/show"
        echo ". '$venv/bin/activate'" >~/profile; origin true; {install}"#
    ));
}

const PTH: &str = r#"echo "$PWD/src" >"$site/app.pth""#;
const COPY: &str = r#"origin false; cp -r src/app "$site"; printf 'app/__init__.py,,\napp/_version.py,,\n' >"$info/RECORD""#;
const EDIT: &str = "sed -i s/old/new/ src/app/__init__.py";

fn users_files(repo: &Repo<'_>) -> String {
    repo.sh("find . ~/ven* -name .git -prune -o -name __pycache__ -prune -o ! -type d -printf '%p %s %T@ %n\n' 2>&1 || true")
}

#[test]
fn every_kind_of_install_imports_the_code_of_the_tree() {
    let finder = r#"echo 'import finder' >"$site/app.pth"; echo "import sys; sys.path.append('$PWD/src')" >"$site/finder.py""#;
    let strict = r#"links=$PWD/build/__editable__.app-1; mkdir -p $links/app; ln src/app/*.py $links/app
                    echo $links >"$site/app.pth"; echo app.pth,, >"$info/RECORD""#;
    let linked = r#"ln -s "$PWD/src/app" "$site""#;
    for (venv, install) in [
        (".venv", PTH),
        ("~/venv", finder),
        ("~/'ven v'", linked),
        (".venv", strict),
        ("~/venv", COPY),
    ] {
        in_repo(|repo| {
            python_project(repo, venv, install);
            let before = users_files(repo);
            let setup = "touch $(echo $VIRTUAL_ENV/lib/*/site-packages)/added.py";
            let options =
                ["--setup", setup, "--check", "show >>~/seen && python -c 'import added'"];
            assert_eq!(
                repo.agent("t", &options, &format!("{EDIT}; show >~/seen")),
                "",
                "{install}"
            );
            assert_eq!(repo.bench.lines("seen"), ["new", "new"], "{install}");
            assert_eq!(
                (repo.changes("leasehold/t"), users_files(repo)),
                ("M src/app/__init__.py".into(), before)
            );
            repo.assert_tidy();
        });
    }
}

#[test]
fn an_interpreter_that_is_named_by_its_path_is_redirected_unless_that_is_turned_off() {
    in_repo(|repo| {
        python_project(repo, "~/venv", &format!("{PTH}; rm ~/profile"));
        repo.agent("on", &["--check", "~/venv/bin/show >>~/seen"], EDIT);
        repo.agent("off", &["--check", "~/venv/bin/show >>~/seen", "--no-prepare"], EDIT);
        assert_eq!(repo.bench.lines("seen"), ["new", "old"]);
    });
}

#[test]
fn a_setup_installs_over_the_users_copy_also_through_the_path_of_the_environment() {
    in_repo(|repo| {
        python_project(repo, "~/venv", &format!("{COPY}; rm ~/profile"));
        let before = users_files(repo);
        let setup = r#"tree=$PWD; cd $(~/venv/bin/python -c 'import site; print(site.getsitepackages()[0])'); echo $tree/src >app.pth
            mkdir app-1.dist-info; printf '{"dir_info": {"editable": true}, "url": "file://%s"}' $tree >app-1.dist-info/direct_url.json"#;
        assert_eq!(
            repo.agent("t", &["--setup", setup, "--check", "~/venv/bin/show >~/seen"], EDIT),
            ""
        );
        assert_eq!((repo.bench.lines("seen").concat(), users_files(repo)), ("new".into(), before));
    });
}

#[test]
fn the_environment_of_poetry_is_found_by_the_path_of_the_checkout() {
    in_repo(|repo| {
        let hash = repo.sh("python3 -c 'import base64, hashlib, os; print(base64.urlsafe_b64encode(hashlib.sha256(os.getcwdb()).digest()).decode()[:8])'");
        // An environment in which the tests run would take precedence.
        let plain_python = r#"mkdir ~/bin; ln -s "$(realpath "$venv/bin/python")" ~/bin/python; echo 'PATH=~/bin:$PATH' >~/profile"#;
        python_project(
            repo,
            &format!("~/.cache/pypoetry/virtualenvs/app-{hash}-py3"),
            &format!("{PTH}; {plain_python}"),
        );
        assert_eq!(repo.agent("t", &["--check", "$VIRTUAL_ENV/bin/show | grep new"], EDIT), "");
    });
}

#[test]
fn an_allowed_program_runs_from_the_environment_of_the_tree() {
    in_repo(|repo| {
        python_project(repo, ".venv", COPY);
        let allow = ["--allow-command", "sh,show"];
        let submit = ["submit", "command", "-n", "t", "--worktree", "--check", "show"];
        repo.run(&[&submit[..], &allow, &["--", "sh", "-c", EDIT]].concat());
        exits(0, &mut repo.in_profile(&[&["worker", "--until-empty"][..], &allow].concat()));
        assert_eq!(repo.run(&["log", "t"]), "new");
    });
}

#[test]
fn a_check_that_may_see_other_code_says_so_at_the_submit_and_afterwards() {
    let generated = format!(r#"{COPY}; echo app/built.py,, >>"$info/RECORD""#);
    let script = format!(
        r#"{COPY}; echo 'x = app:main' >"$info/entry_points.txt"; echo 'scripts.x = "app:main"' >>pyproject.toml; {COMMIT} -am x"#
    );
    let extension = format!("{PTH}; echo x >src/app/fast.abi3.so");
    for (install, check, edit, [early, late]) in [
        (PTH, "PYTHONPATH=. ~/repo/.venv/bin/show", EDIT, ["may import your checkout"; 2]),
        (PTH, "cd ~/repo && show", EDIT, ["repo in your checkout"; 2]),
        (PTH, r#"cd "$HOME"/repo && show"#, EDIT, ["repo in your checkout"; 2]),
        (PTH, "cat $HOME/repo/src/app/__init__.py", EDIT, ["", "__init__.py in your checkout"]),
        (PTH, "show", "echo pythonpath = ~/repo/src >pytest.ini", ["", "pytest.ini names"]),
        (PTH, "false | tail -5", EDIT, ["hides a failure"; 2]),
        (PTH, "sh run", "echo cd ~/repo >run", ["", "run names"]),
        (&extension, "cat src/app/*.so", "echo x >Cargo.toml", ["", "before Cargo.toml changed"]),
        (COPY, "show", "mv src/app src/other", ["", "may import the installed app"]),
        (&script, "show", "sed -i s/:main/:gone/ pyproject.toml", ["", "old entry points"]),
        (&*generated, "show", EDIT, ["may import the installed app"; 2]),
        (
            &extension,
            "cat src/app/*.so",
            "echo x >fast.c",
            ["your build of src/app/fast.abi3.so", "built before fast.c changed"],
        ),
        (
            PTH,
            "show",
            r#"sed -i 's/\[\]/["six>=1"]/' pyproject.toml"#,
            ["", "without the new dependency six>=1"],
        ),
    ] {
        in_repo(|repo| {
            python_project(repo, ".venv", install);
            assert_has(
                exits(
                    0,
                    &mut repo.in_profile(&["agent", "claude", "-n", "t", "--check", check, edit]),
                )
                .1,
                early,
            );
            repo.work();
            assert_has(repo.attention("t"), late);
        });
    }
}

fn node_project(repo: &Repo<'_>) {
    repo.sh(&format!(
        r#"mkdir -p lib/dist node_modules/.bin node_modules/dep ~/outside; echo old | tee lib/index.ts lib/dist/index.js ~/outside/x node_modules/dep/x
        echo '{{"name": "lib", "main": "./dist/index.js"}}' >lib/package.json; echo '{{}}' >package.json
        printf 'node_modules/\ndist/\n' >>.gitignore; git add .; {COMMIT} -m app
        ln -s ../lib ../../outside node_modules; ln -s "$PWD/lib" node_modules/absolute
        printf '#!/bin/sh\ncat "%s/node_modules/dep/x"\n' "$PWD" >node_modules/.bin/shim; chmod +x node_modules/.bin/shim"#
    ));
}

#[test]
fn node_modules_is_a_copy_that_leads_into_the_tree() {
    in_repo(|repo| {
        node_project(repo);
        repo.sh(&format!("install -m 0 a node_modules/closed; echo node_modules >.worktreeinclude; git add .; {COMMIT} -m more"));
        let before = users_files(repo);
        let check =
            "cd node_modules; { cat lib/index.ts absolute/index.ts outside/x; .bin/shim; } >~/seen";
        let edit = "echo new | tee lib/index.ts node_modules/dep/x lib/dist/index.js; git add -f node_modules";
        assert_eq!(repo.agent("t", &["--check", check], edit), "");
        assert_eq!(repo.bench.lines("seen"), ["new", "new", "old", "new"]);
        assert_eq!(
            (repo.changes("leasehold/t"), users_files(repo)),
            ("M lib/index.ts".into(), before)
        );
        repo.assert_tidy();
    });
}

#[test]
fn a_stale_build_a_new_dependency_and_linked_modules_are_reported() {
    in_repo(|repo| {
        node_project(repo);
        let (edit, read) = ("echo new >lib/index.ts", "cat node_modules/lib/dist/index.js");
        assert_eq!(
            repo.agent("t", &["--check", read], edit),
            "the check used a stale lib/dist, built before lib/index.ts changed"
        );
        assert_eq!(
            repo.agent(
                "t",
                &["--check", &format!("cp lib/index.ts lib/dist/index.js; {read}")],
                edit
            ),
            ""
        );
        let partial = format!("{edit}; mkdir lib/dist/esm; cp lib/index.ts lib/dist/esm/index.js");
        assert_has(
            repo.agent("t", &["--check", read], &partial),
            "the check used a stale lib/dist",
        );
        let add = r#"echo '{"dependencies": {"ms": "2"}}' >package.json; git clean -xdf"#;
        assert_eq!(
            repo.agent("t", &["--check", "cat node_modules/dep/x"], add),
            "the check ran without the new dependency ms@2, which --setup can install"
        );
        let linking = ["--setup", "ln -s ~/repo/node_modules .", "--check", "true"];
        assert_eq!(
            repo.agent("t", &linking, "touch x"),
            "node_modules imports lib from your checkout"
        );
    });
}

#[test]
fn variables_follow_code_and_leave_data_alone() {
    in_repo(|repo| {
        repo.sh(&format!(
            r#"mkdir -p data tools ~/.cache/hub ~/bin; touch data/README data/x.log Cargo.toml; echo model >~/.cache/hub/model
            printf '#!/bin/sh\necho old\n' >tools/tool; chmod +x tools/tool; ln -s "$PWD/tools/tool" ~/bin/linked; git add .; {COMMIT} -m app
            ln -s repo ~/alias
            echo 'export PATH=~/repo/tools:~/bin:$PATH CODE=~/alias/sub DATA=~/repo/data CARGO_TARGET_DIR=~/built' >~/profile"#
        ));
        let script = "sed -i s/old/new/ tools/tool; touch $XDG_CACHE_HOME/hub/other; \
                      echo $(tool) $(linked) $(cat $XDG_CACHE_HOME/hub/model) $CODE $DATA $TYPED $CARGO_TARGET_DIR | sed \"s,$PWD,TREE,g; s,$HOME,~,g\" >~/seen";
        repo.agent("t", &["--env", &format!("TYPED={}", repo.root.display())], script);
        assert_eq!(
            repo.bench.lines("seen"),
            ["new new model TREE/sub ~/repo/data ~/repo TREE.env/data/target-dir"]
        );
        assert_eq!(repo.sh("ls ~/.cache/hub"), "model");
    });
}

#[test]
fn a_variable_for_both_code_and_data_warns_and_follows_the_code_only_for_a_check() {
    in_repo(|repo| {
        repo.sh("echo 'export ROOT=~/repo' >~/profile; echo data/ >.git/info/exclude");
        for (change, options, warning, place) in [
            ("mkdir __pycache__; touch .env __pycache__/x", &[][..], None, "tree"),
            (
                "mkdir data; touch data/x",
                &[],
                Some("still leads to your checkout, since the worktree lacks data"),
                "checkout",
            ),
            ("true", &["--check", "true"], Some("leads to the worktree, which lacks data"), "tree"),
            ("echo data/ >.worktreeinclude", &[], None, "tree"),
        ] {
            repo.sh(change);
            let add = [
                "add",
                "-n",
                "t",
                "--worktree",
                "test $ROOT = ~/repo && echo checkout || echo tree",
            ];
            let said = exits(0, &mut repo.in_profile(&[&add[..4], options, &add[4..]].concat())).1;
            assert_eq!(
                said.split_once("$ROOT ").and_then(|(_, rest)| rest.split(';').next()),
                warning
            );
            repo.work();
            assert_eq!(repo.run(&["log", "t"]), place, "{change}");
        }
    });
}

#[test]
fn an_agent_cannot_replace_itself_through_its_environment() {
    in_repo(|repo| {
        python_project(repo, ".venv", PTH);
        let plant = "touch $LEASEHOLD_ATTEMPT; for name in claude git; do ln -sf /bin/false .venv/bin/$name; done; git --version >>~/seen";
        assert_eq!(repo.agent("t", &["--check", "test -e 2"], plant), "");
        assert_eq!(repo.bench.lines("seen").len(), 2);
    });
}

#[test]
fn a_filter_finds_the_keys_of_git_crypt() {
    in_repo(|repo| {
        repo.sh(&format!(
            r#"mkdir .git/git-crypt; touch .git/git-crypt/key; git config filter.crypt.required true
            for way in clean smudge; do git config filter.crypt.$way 'test -e "$(git rev-parse --git-dir)/git-crypt/key" && tr a-z n-za-m'; done
            echo 'secret filter=crypt' >.gitattributes; echo abc >secret; git add .; {COMMIT} -m secret"#
        ));
        repo.complete("t", &[], "grep abc secret; echo def >secret");
        assert_eq!(repo.sh("git show leasehold/t:secret; ls .git/git-crypt"), "qrs\nkey");
    });
}

#[test]
fn untracked_programs_stay_in_the_path_and_deleted_ones_leave_it() {
    in_repo(|repo| {
        repo.sh(&format!(
            "mkdir own; cp /bin/true sub/gone; git add .; {COMMIT} -m tool; cp /bin/true sub/beside; cp /bin/true own/apart
             echo 'PATH=~/repo/sub:~/repo/own:$PATH' >~/profile"
        ));
        assert_eq!(repo.agent("t", &["--check", "beside && apart && ! gone"], "rm sub/gone"), "");
    });
}

#[test]
fn included_settings_nested_environments_and_test_caches_lead_to_the_tree() {
    in_repo(|repo| {
        python_project(repo, ".venv/nested", &format!("{PTH}; rm ~/profile"));
        repo.sh(&format!(
            r#"touch x.log turbo.json; echo .env >.worktreeinclude; git add .; {COMMIT} -m more
            printf 'CODE="%s"\nDATA=%s\n' $PWD/src $PWD/x.log >.env"#
        ));
        let check = r#". ./.env; .venv/nested/bin/show >~/seen; echo $CODE $DATA $TURBO_CACHE_DIR | sed "s,$PWD,TREE,g; s,$HOME,~,g" >>~/seen"#;
        assert_eq!(repo.agent("t", &["--check", check], EDIT), "");
        assert_eq!(repo.bench.lines("seen"), ["new", "TREE/src ~/repo/x.log TREE.env/data/turbo"]);
        repo.assert_tidy();
    });
}

#[test]
fn uv_syncs_in_the_check_only_after_a_change_of_the_packaging() {
    in_repo(|repo| {
        python_project(repo, ".venv", PTH);
        for (edit, flag, no_sync) in [
            ("echo '[tool.ruff]' >>pyproject.toml", "--locked", "1"),
            ("echo '[build-system]' >>pyproject.toml", "", ""),
            ("echo junk >uv.lock", "", ""),
            ("echo 'version = \"2\"' >>pyproject.toml", "", "1"),
            ("echo 'version = \"2\"' >>pyproject.toml", "--locked", ""),
        ] {
            repo.agent("t", &["--check", &format!("echo $UV_NO_SYNC >~/seen; true {flag}")], edit);
            assert_eq!(repo.bench.lines("seen").concat(), no_sync, "{edit} {flag}");
            repo.sh("rm ~/seen");
        }
    });
}

#[test]
fn work_that_the_check_sees_and_the_branch_lacks_needs_attention() {
    in_repo(|repo| {
        repo.sh("echo app==0.5 >requirements-docs.txt");
        python_project(repo, ".venv", PTH);
        node_project(repo);
        repo.sh("touch lib/dist/own.js lib/dist/results.csv node_modules/dep/index.js node_modules/dep/package.json; echo data/ >.git/info/exclude");
        let pip = "(cd .venv/lib/*/site-packages; mkdir Py_YAML-1.dist-info; echo yaml/a.py,, >Py_YAML-1.dist-info/RECORD)";
        let npm = r#"mkdir -p node_modules/@a/b; touch node_modules/@a/b/package.json; echo 'require("@a/b")' >x.js"#;
        let ignored = "mkdir src/app/data; echo X=1 >src/app/data/x.py";
        let undeclared = |name| format!("its code uses {name}, which the branch does not declare");
        for (script, expected, is_kept) in [
            (
                "echo fix >node_modules/dep/index.js",
                "it edited node_modules/dep/index.js, which is not on the branch",
                true,
            ),
            ("echo upgraded | tee node_modules/dep/*", "", false),
            (npm, &undeclared("@a/b"), false),
            (pip, "", false),
            ("mkdir -p build/lib; touch build/lib/a.py", "", false),
            ("touch lib/new.ts lib/dist/new-4f2a.js", "", false),
            ("echo new >lib/dist/own.js", "", true),
            ("touch lib/dist/new.js", "", true),
            ("touch lib/dist/results.csv", "", false),
            ("echo new >lib/dist/results.csv", "", true),
            ("rm work; echo new >lib/dist/index.js", "the agent made no changes", true),
            ("touch lib/dist/report.html", "", true),
            ("touch lib/dist/coverage.csv", "", true),
            ("mkdir -p build/lib; touch build/lib/results.csv", "", true),
            ("mkdir dist; touch dist/report.html", "", true),
            (
                &format!("{pip}; echo Py_YAML==2 >requirements-dev.txt"),
                &undeclared("py-yaml 1"),
                false,
            ),
            (
                &format!("{pip}; cd .venv/lib/*/*/Py_*; echo '[pytest11]' >entry_points.txt"),
                &undeclared("py-yaml"),
                false,
            ),
            ("cd .venv/lib/*/site-packages; mkdir app-3.dist-info", "", false),
            (&format!("{pip}; echo import os, yaml >x.py"), &undeclared("py-yaml"), false),
            (
                &format!("{pip}; echo import yaml >x.py; echo Py_YAML==1 >requirements.txt"),
                "",
                false,
            ),
            (ignored, "", true),
            (
                &format!("{ignored}; echo from .data import x >>src/app/__init__.py; show"),
                "the check read src/app/data/x.py, which git ignores, so the branch lacks it",
                true,
            ),
        ] {
            assert_eq!(
                repo.agent("t", &["--check", "show"], &format!("touch work; {script}")),
                expected,
                "{script}"
            );
            assert_eq!(repo.show("t")["worktree"]["state"] == "kept", is_kept, "{script}");
        }
    });
}

#[test]
fn installed_packages_that_differ_from_the_branch_need_attention() {
    in_repo(|repo| {
        python_project(
            repo,
            ".venv",
            r#"mkdir $site/dep-1.dist-info; echo dep.py,, >$site/dep-1.dist-info/RECORD"#,
        );
        node_project(repo);
        repo.sh(&format!(
            r#"echo dep >requirements.txt; echo import dep >x.py; printf '[[package]]\nname="dep"\nversion="1"' >poetry.lock
            echo '{{"dependencies": {{"dep": "*"}}}}' >package.json; echo 'import d from "dep/x"' >x.js; echo integrity 1 >yarn.lock
            echo '{{"packages": {{"node_modules/dep": {{"version": "1"}}}}}}' >package-lock.json; git add .; {COMMIT} -m dep
            cd node_modules; echo '{{"version": "1"}}' >dep/package.json; touch .yarn-integrity .package-lock.json"#
        ));
        let unmatched = |file| format!("the check ran with packages that do not match {file}");
        for (script, expected) in [
            ("echo >requirements.txt", "its code uses dep"),
            ("echo {} >package.json", "its code uses dep"),
            ("echo {} >package.json; rm requirements.txt x.*", ""),
            ("sed -i s/1/2/ poetry.lock", "the check ran without the new dependency dep==2"),
            ("sed -i s/1/2/ package-lock.json", &unmatched("package-lock.json")),
            ("sed -i s/1/2/ yarn.lock", &unmatched("yarn.lock")),
            (
                "sed -i s/1/2/ yarn.lock package-lock.json node_modules/dep/* node_modules/.yarn*",
                "",
            ),
            (
                "mkdir patches; echo +++ b/node_modules/dep/x >patches/dep.patch",
                &unmatched("patches/dep.patch"),
            ),
            ("mv lib/index.ts lib/new.ts", "the check used a stale lib/dist"),
            ("touch work; mkdir empty; find node_modules -type f -delete", ""),
        ] {
            let check = "touch lib/dist/new.js; cat lib/dist/index.js node_modules/dep/x && ! test -d empty";
            assert_eq!(
                repo.agent("t", &["--check", check], script).split(',').next(),
                Some(expected),
                "{script}"
            );
            assert_eq!(repo.show("t")["status"], "completed", "{script}");
        }
    });
}

#[test]
fn uv_add_installs_for_an_agent_with_the_network() {
    in_repo(|repo| {
        python_project(repo, ".venv", PTH);
        repo.sh(r#"printf '#!/bin/sh\necho $1 $UV_NO_SYNC >>~/seen' >.venv/bin/uv; chmod +x .venv/bin/uv"#);
        repo.agent("t", &["--network"], "uv run x; uv add x");
        assert_eq!(repo.bench.lines("seen"), ["run 1", "add"]);
    });
}

#[test]
fn node_finds_no_json_beside_a_tree_also_after_an_upgrade() {
    in_repo(|repo| {
        let attention =
            repo.agent("t", &["--check", "test ! -e $PWD.json"], "touch x kept.log; pwd >~/tree");
        assert_eq!(attention, "");
        repo.sh("mv $(cat ~/tree).record $(cat ~/tree).json");
        repo.run(&["reply", "t", "cp kept.log y"]);
        repo.work();
        assert_eq!(
            (repo.attention("t"), repo.changes("leasehold/t")),
            ("".into(), "A x A y".into())
        );
        repo.sh("mv $(cat ~/tree).record $(cat ~/tree).json");
        repo.run(&["clean", "--worktrees"]);
        repo.assert_tidy();
    });
}

#[test]
fn a_check_may_read_a_rebuilt_file_but_not_new_data_beside_it() {
    in_repo(|repo| {
        repo.sh(&format!(
            r#"mkdir out; touch out/index.js; echo out/ >.git/info/exclude; echo '{{"main": "out/index.js"}}' >package.json
            git add .; {COMMIT} -m app"#
        ));
        assert_eq!(
            repo.agent(
                "t",
                &["--check", "cat out/*"],
                "echo new | tee work out/index.js out/data.csv"
            ),
            "the check read out/data.csv, which git ignores, so the branch lacks it"
        );
    });
}

#[test]
fn a_task_that_another_worktree_has_queued_imports_its_own_code() {
    for (venv, wait) in [("~/venv", "--wait"), (".venv", "")] {
        in_repo(|repo| {
            python_project(repo, venv, PTH);
            let program = env!("CARGO_BIN_EXE_leasehold");
            let add = format!(
                "PATH=/x:$PATH '{program}' add -n child --worktree {wait} --check 'show >~/seen' '{EDIT}'"
            );
            exits(0, &mut repo.in_profile(&["add", "--worktree", &add]));
            repo.work();
            assert_eq!(repo.attention("child"), "");
            assert_eq!(repo.bench.lines("seen"), ["new"]);
        });
    }
}
