//! Loads the recorded store and state directory of a release.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use testkit::bench::Worker;
use testkit::places::{Engine, Place, engines};

use crate::PROGRAM;

pub const FORMAT_1: &str = "c796925";
pub const FORMAT_2: &str = "e6104a1";

pub struct Fixture {
    pub place: Place,
    pub expected: Value,
}

pub fn recorded() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases/recorded")
}

pub fn releases() -> Vec<String> {
    let directories = fs::read_dir(recorded()).unwrap();
    directories.map(|release| release.unwrap().file_name().into_string().unwrap()).collect()
}

/// Runs `test` on the store of each release and engine.
pub fn on_all(test: impl Fn(&Fixture) + Sync) {
    std::thread::scope(|scope| {
        for name in releases() {
            let test = &test;
            std::thread::Builder::new()
                .name(name.clone())
                .spawn_scoped(scope, move || on_release(&name, test))
                .unwrap();
        }
    });
}

pub fn on_release(release: &str, test: impl Fn(&Fixture)) {
    for engine in engines() {
        println!("{release} on {engine:?}");
        test(&Fixture::load(release, engine));
    }
}

#[track_caller]
pub fn output_of(command: &mut Command) -> String {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

pub fn texts(place: &Place, sql: &str) -> Vec<String> {
    place.raw().texts(sql).into_iter().flatten().collect()
}

/// Describes all columns, indexes, constraints, triggers and functions. The order of columns is ignored.
pub fn schema(place: &Place) -> Vec<String> {
    texts(place, match place.engine {
        Engine::Sqlite => {
            r#"SELECT t.name || json_array(c.name, c.type, c."notnull", c.dflt_value, c.pk) AS value
               FROM sqlite_schema AS t, pragma_table_info(t.name) AS c WHERE t.type = 'table'
               UNION SELECT replace(sql, '"', '') FROM sqlite_schema WHERE type <> 'table' ORDER BY 1"#
        }
        Engine::Postgres => {
            "SELECT replace(part, current_schema() || '.', '') AS value FROM (
               SELECT concat_ws(' ', table_name, column_name, data_type, is_nullable, column_default, collation_name)
                 FROM information_schema.columns WHERE table_schema = current_schema()
               UNION SELECT indexdef FROM pg_indexes WHERE schemaname = current_schema()
               UNION SELECT conname || ' ' || contype::text FROM pg_constraint WHERE connamespace = current_schema()::regnamespace
               UNION SELECT proname || prosrc FROM pg_proc
                 WHERE pronamespace = current_schema()::regnamespace AND proname <> 'leasehold_event_offset'
               UNION SELECT pg_get_triggerdef(t.oid) FROM pg_trigger AS t JOIN pg_class AS c ON c.oid = tgrelid
                 WHERE relnamespace = current_schema()::regnamespace AND NOT tgisinternal
             ) AS parts (part) ORDER BY 1"
        }
    })
}

impl Fixture {
    pub fn load(release: &str, engine: Engine) -> Fixture {
        let (place, source) = (Place::new(engine), recorded().join(release));
        let read = |name: &str| fs::read_to_string(source.join(name)).unwrap();
        let dump = read(&format!("{}.sql", engine.name()))
            .replace("/fixture", place.dir.path().to_str().unwrap());
        let shell = |script: &str| {
            let mut sh = place.command("sh");
            output_of(
                sh.env("PATH", std::env::var_os("PATH").unwrap())
                    .args(["-ec", script])
                    .arg(&source),
            )
        };
        match engine {
            Engine::Sqlite => {
                place.raw().run(&format!("PRAGMA journal_mode = WAL; {dump}"));
                shell(r#"cp -r "$0/state" .; chmod -R u+w,go= ."#);
            }
            Engine::Postgres => {
                let schema = texts(&place, "SELECT current_schema() || '.' AS value").remove(0);
                // The offset that a release sets after a restore, since the recording server had other transaction ids.
                let dump = dump
                    .replace("public.", &schema)
                    .replace("SELECT 0::bigint", "SELECT 1000000000000::bigint");
                fs::write(place.dir.path().join("dump.sql"), dump).unwrap();
                shell(r#"psql -qX1 -v ON_ERROR_STOP=1 -f dump.sql "$LEASEHOLD_STORE""#);
            }
        }
        for name in ["site", "shop"] {
            let saved = format!("{}-{name}", engine.name());
            if source.join(&saved).exists() {
                shell(&format!(
                    r#"git init -qb main {name}; cd {name}; git remote add origin "$PWD.git"
                    git config user.name t; git config user.email t@example.com
                    git fast-import --quiet <"$0/{saved}/commits"; git reset -q --hard
                    cp -r "$0/{saved}/logs" .git; chmod -R u+w .git"#
                ));
            }
        }
        let expected =
            serde_json::from_str::<Value>(&read("expected.json")).unwrap()[engine.name()].take();
        Fixture { place, expected }
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.place.dir.path().join(name)
    }

    /// The id of the task that has this role in `expected.json`.
    pub fn id(&self, role: &str) -> &str {
        self.expected["tasks"][role]["id"].as_str().unwrap()
    }

    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = self.place.command(PROGRAM);
        command
            .args(arguments)
            .env("PATH", format!("{}:/usr/bin:/bin", self.file("bin").display()));
        command
            .env("LEASEHOLD_STATE_DIR", self.file("state"))
            .env("LEASEHOLD_LOCK_DIR", self.file("locks"));
        command.env("LEASEHOLD_ALLOW_COMMANDS", "sh,true,tell").env("FIXTURE_ENDS", "1");
        command
    }

    #[track_caller]
    pub fn run(&self, arguments: &[&str]) -> String {
        output_of(&mut self.command(arguments))
    }

    /// Runs a verb in the recorded repository.
    #[track_caller]
    pub fn run_in_site(&self, arguments: &[&str]) -> String {
        output_of(self.command(arguments).current_dir(self.file("site")))
    }

    #[track_caller]
    pub fn json(&self, arguments: &[&str]) -> Value {
        serde_json::from_str(&output_of(self.command(arguments).arg("--json"))).unwrap()
    }

    /// One field of each row that a verb prints.
    #[track_caller]
    pub fn column(&self, arguments: &[&str], field: &str) -> Vec<Value> {
        self.json(arguments).as_array().unwrap().iter().map(|row| row[field].clone()).collect()
    }

    pub fn worker(&self) -> Worker {
        Worker::start(self.command(&["worker", "--tick", "1s"]), self.file("worker.log")).ready()
    }
}
