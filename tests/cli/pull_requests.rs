//! Follows the guide from issues to a pull request, with a local remote and stand-ins for the forges and the agent.

use std::fs;

use serde_json::{Value, json};

use crate::cli::desk::Desk;
use crate::cli::docs::blocks;

const GUIDE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/guides/pull-requests.md");

/// The agent stores its prompt in a file with the number of its issue. A forge lists `~/issues`, and stores a request.
const SETUP: &str = r#"
program() { printf '#!/bin/sh\n%s\n' "$2" >~/bin/$1; chmod +x ~/bin/$1; }
program claude 'for prompt; do :; done; number=${prompt#*#}; printf %s "$prompt" >"issue-${number%%:*}"; cat ~/answer'
program gh 'case $1 in issue) cat ~/issues ;; pr) echo "$@" >~/request ;; esac'
program glab 'case $1 in issue) cat ~/issues ;; mr) printf "%s\n" "$@" >~/request ;; esac'
git init -q --bare ~/remote.git; git remote add origin ~/remote.git; git push -qu origin main
"#;
/// The forge squashes the pull request and deletes its branch.
const SQUASH: &str = r#"
branch=$(git -C ~/remote.git for-each-ref --format='%(refname:short)' 'refs/heads/night-*')
(cd ~/remote.git; git branch -f main $(git commit-tree -p main -m 'Fixes (#100)' $branch^{tree}); git branch -qD $branch)
git pull -q --ff-only
"#;
const BODY: &str = "- [x] I searched\r\n\r\n```js\r\nf({title}) // `$(date)` {{x}}\r\n```";

struct Team(Desk);

impl Team {
    fn new() -> Team {
        let desk = Desk::new();
        desk.sh(SETUP);
        let answer =
            concat!(env!("CARGO_MANIFEST_DIR"), "/tests/agents/recordings/claude/work.stdout");
        fs::copy(answer, desk.file("answer")).unwrap();
        Team(desk)
    }

    /// The block of the guide that has these words.
    fn block(words: &str) -> String {
        let all = blocks(&fs::read_to_string(GUIDE).unwrap(), "sh");
        all.into_iter().find(|block| block.contains(words)).unwrap()
    }

    /// Queues the issues, and waits for their merges. Returns the messages.
    #[track_caller]
    fn evening(&self, forge: &str, issues: &str) -> String {
        fs::write(self.0.file("issues"), issues).unwrap();
        let answer = self.0.run(&Team::block(&format!("{forge} issue list")));
        assert_eq!(answer.code, Some(0), "{answer:?}");
        self.0.sh("leasehold start; leasehold wait --all");
        answer.err
    }

    fn title(&self, task: &str) -> Value {
        self.0.json(&format!("leasehold show {task} --json"))["title"].clone()
    }

    /// Returns the request that the forge has got, and the files that its branch changes.
    #[track_caller]
    fn morning(&self, create: &str) -> (String, String) {
        self.0.sh(&(Team::block("git push") + &Team::block(create)));
        let files = "cd ~/remote.git; git diff --name-only main...$(git for-each-ref --format='%(refname)' 'refs/heads/night-*')";
        (self.0.sh("cat ~/request"), self.0.sh(files))
    }
}

fn on_github(number: u32, title: &str, body: &str) -> Value {
    json!({"body": body, "number": number, "title": title})
}

#[test]
fn a_row_that_is_not_queued_again_is_named_with_its_issue() {
    let desk = Desk::new();
    let append = r#"echo '[{"number":12}]' | leasehold add -n issues --append-by number --each - true {number}"#;
    desk.sh(&format!("{append}; leasehold cancel issues.1"));
    let said = desk.run(append).err;
    assert!(said.contains("cancelled, and not queued again: issues.1 (number=12);"), "{said}");
}

#[test]
fn an_issue_is_queued_once_with_its_text_and_its_title() {
    let team = Team::new();
    let said = team.evening(
        "gh",
        &json!([on_github(12, "Login hangs", BODY), on_github(3, "Add {json}", "")]).to_string(),
    );
    assert!(
        said.contains("2 added") && !said.contains("ticked") && !said.contains("empty"),
        "{said}"
    );
    assert_eq!(
        [team.title("issues.1"), team.title("issues.2")],
        ["Fix #12: Login hangs", "Fix #3: Add {json}"]
    );
    assert_eq!(
        team.0.sh("git show leasehold-merged/main:issue-12"),
        format!("Fix #12: Login hangs\n\n{BODY}")
    );
    for (issues, message) in [("[]\n", "has no open rows"), ("", "the command before the pipe")] {
        let said = team.evening("gh", issues);
        assert!(said.contains(message), "{said}");
    }
}

#[test]
fn two_evenings_give_two_pull_requests() {
    let team = Team::new();
    team.evening(
        "gh",
        &json!([on_github(2, "Login hangs", BODY), on_github(1, "Add a footer", "")]).to_string(),
    );
    let (request, files) = team.morning("gh pr create");
    assert_eq!(files, "issue-1\nissue-2\n");
    assert!(
        request.contains("#2: Login hangs") && request.contains("#1: Add a footer"),
        "{request}"
    );
    assert!(
        !request.contains('$') && !request.contains(team.0.file("").to_str().unwrap()),
        "{request}"
    );
    team.0.sh(SQUASH);

    let issues = json!([
        on_github(3, "Sort the list", "By name"),
        on_github(2, "Login hangs", "Edited"),
        on_github(1, "Add a footer", "")
    ]);
    let said = team.evening("gh", &issues.to_string());
    assert!(said.contains("1 added as issues.3; 2 were queued before"), "{said}");
    assert!(said.contains("not queued again: issues.1 (number=2); the edit was ignored"), "{said}");
    let (request, files) = team.morning("gh pr create");
    assert_eq!(files, "issue-3\n");
    assert!(request.contains("#3: Sort the list") && !request.contains("Login"), "{request}");
}

#[test]
fn issues_of_gitlab_give_a_merge_request() {
    let team = Team::new();
    let issue = |iid: u32, description: Value, updated_at: &str| {
        json!({"id": 900 + iid, "iid": iid, "state": "opened", "description": description, "author": {"id": 1, "username": "ada"},
               "milestone": null, "labels": ["agent"], "title": format!("Task {iid}"), "updated_at": updated_at, "issue_type": "issue"})
    };
    let issues = |at| json!([issue(8, Value::Null, at), issue(7, BODY.into(), at)]).to_string();
    team.evening("glab", &issues("2026-01-01T10:00:00Z"));
    assert_eq!(team.title("issues.2"), "Fix #7: Task 7");
    // A comment changes the time, but not the prompt.
    let said = team.evening("glab", &issues("2026-01-02T10:00:00Z"));
    assert!(said.contains("nothing added; 2 were") && !said.contains("edit"), "{said}");
    let (request, files) = team.morning("glab mr create");
    assert_eq!(files, "issue-7\nissue-8\n");
    assert!(request.starts_with("mr\ncreate\n") && request.contains("#8: Task 8"), "{request}");
}
