//! Asks every view where the work stands, and runs what it advises.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::{Value, json};

use super::support::{Repo, assert_has, exits};
use crate::serve::client::Server;

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value}"))
}

pub(super) fn items(value: &Value) -> &[Value] {
    value.as_array().unwrap_or_else(|| panic!("{value}"))
}

/// The state as people read it.
fn words(work: &Value) -> String {
    text(&work["state"]).replace('_', " ")
}

/// What must not depend on the view. The commands depend on the reader's directory.
fn verdict(work: &Value) -> [&Value; 3] {
    ["state", "reason", "is_in_merged_branch"].map(|field| &work[field])
}

impl Repo<'_> {
    #[track_caller]
    pub(super) fn json(&self, words: &[&str]) -> Value {
        serde_json::from_str(&self.run(&[words, &["--json"]].concat())).unwrap()
    }

    /// Such as `needs_you question`.
    #[track_caller]
    pub(super) fn stands(&self, task: &str) -> String {
        let work = &self.show(task)["work"];
        format!("{} {}", text(&work["state"]), text(&work["reason"]))
    }

    /// The names below READY.
    pub(super) fn ready(&self, report: &Value) -> BTreeSet<String> {
        let branches = items(&report["merged_branches"]).iter();
        let own = branches.filter(|branch| Path::new(text(&branch["repository"])) == self.root);
        let results = own.flat_map(|branch| items(&branch["results"]));
        results.map(|result| text(&result["name"]).to_owned()).collect()
    }

    /// Compares the lists, and returns the report and the tasks.
    pub(super) fn assert_lists_agree(&self) -> (Value, Vec<Value>) {
        let tasks = items(&self.json(&["list", "-n", "1000"])).to_vec();
        let listed: BTreeMap<&str, &Value> =
            tasks.iter().map(|task| (text(&task["id"]), &task["work"])).collect();
        let report = self.json(&["report"]);
        let overview = self.json(&[]);

        let lists = ["attention", "done", "still_open", "cancelled"].map(|name| &report[name]);
        for task in lists.into_iter().chain([&overview["ended"]]).flat_map(items) {
            assert_eq!(verdict(&task["work"]), verdict(listed[text(&task["id"])]), "{task}");
        }
        let stuck = listed.values().filter(|work| work["state"] == "needs_you");
        let stuck: BTreeSet<&str> = stuck.map(|work| text(&work["task"])).collect();
        let reported = items(&report["attention"]).iter().map(|task| text(&task["work"]["task"]));
        assert_eq!(BTreeSet::from_iter(reported), stuck, "{report}");

        for batch in items(&overview["batches"]) {
            let mut tally = BTreeMap::<&str, usize>::new();
            for task in tasks.iter().filter(|task| task["batch"]["id"] == batch["id"]) {
                *tally.entry(text(&task["work"]["state"])).or_default() += 1;
            }
            if !tally.is_empty() {
                assert_eq!(batch["work"], json!(tally), "{batch}");
            }
        }
        (report, tasks)
    }

    /// Compares what the other views say about one ended task of a list.
    pub(super) fn assert_views_agree(&self, server: &Server, task: &Value) {
        let id = text(&task["id"]);
        let work = &task["work"];
        let state = words(work);
        let shown = &self.show(id)["work"];
        let served = &server.get(&format!("/tasks/{id}"))["work"];
        assert_eq!([verdict(shown), verdict(served)], [verdict(work); 2]);
        assert_eq!(shown["message"], served["message"]);
        assert_has(self.run(&["list", id]), &format!("  {state}  "));
        assert_has(self.run(&["show", id]), &format!("state: {state}"));
        assert_has(self.run(&["why", id]).lines().next().unwrap(), &format!(" {state}"));
        let waited = self.program(&["wait", id]).output().unwrap();
        if state != "done" {
            let said = String::from_utf8_lossy(&waited.stderr);
            assert!(said.contains(&format!(" {state}")), "{said}\n{task}");
        }

        let page = server.ask("GET", &format!("/tasks/{id}"), "").body;
        let heading = page.split_once("<h1>").and_then(|(_, rest)| rest.split_once("</h1>"));
        assert_has(heading.unwrap().0, &format!(">{state}<"));
        let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call",
            "params": {"name": "status", "arguments": {"task": id}}});
        let headers = format!(
            "authorization: Bearer {}\r\naccept: application/json, text/event-stream\r\n",
            server.token("operate")
        );
        let answer = server.ask_with("POST", "/mcp", &headers, &call.to_string()).with(200);
        let line = text(&answer["result"]["content"][0]["text"]).lines().next().unwrap();
        assert_has(line, &format!(" {state}"));
    }

    /// Runs an advised command in a shell, as its reader would. It must not refuse.
    #[track_caller]
    pub(super) fn follow(&self, command: &str, reply: &str) {
        println!("following: {command}");
        let program = self.program(&[]);
        let script =
            format!("leasehold() {{ \"$0\" \"$@\"; }}; {}", command.replace("TEXT", "\"$1\""));
        let mut shell = self.bench.program_at(Path::new("sh"), ["-c", &script]);
        shell.envs(program.get_envs().filter_map(|(name, value)| Some((name, value?))));
        shell.arg(program.get_program()).arg(reply).current_dir(&self.root);
        exits(0, &mut shell);
    }
}
