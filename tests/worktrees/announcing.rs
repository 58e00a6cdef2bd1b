//! The event `needs_you`: each piece of work is announced once when it comes to need its user.

use std::fs;

use serde_json::Value;
use testkit::bench::Worker;
use testkit::chats::{self, shown};
use testkit::polling::{check, until};
use testkit::receiver::Receiver;

use super::states::{cause, ends_with};
use super::support::{Repo, gate, in_repo, in_repo_on_engines};
use super::views::text;

impl Repo<'_> {
    /// Gives all later workers a default receiver for `needs_you`.
    fn announce_to(&self, to: &str, more_settings: &str) {
        let file = self.bench.file(".config/leasehold/config.toml");
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        let settings =
            format!("[worker]\nnotify = '{to}'\nnotify_on = ['needs_you']\n{more_settings}");
        fs::write(file, settings).unwrap();
    }
}

/// The name and the reason in each notification, such as `t question`.
fn heard(receiver: &Receiver) -> Vec<String> {
    let line = |data: &Value| {
        format!("{} {}", text(&data["name"]), data["work"]["reason"].as_str().unwrap())
    };
    receiver.requests().iter().map(|request| line(&request.json()["data"])).collect()
}

#[track_caller]
fn until_heard(receiver: &Receiver, expected: &[&str]) {
    until(|| check(heard(receiver) == expected, format!("{:?}", heard(receiver))));
}

#[test]
fn each_reason_is_announced_once_and_ready_work_is_not() {
    let stuck = "question blocked red_base check_failed failed doubt conflict merge_failed \
                 partly_taken reverted changed_since_merge";
    for reason in stuck.split_whitespace().chain(["in_merged_branch", "on_own_branch"]) {
        in_repo(|repo| {
            let receiver = Receiver::start();
            repo.with_identity();
            repo.announce_to(&receiver.url("/"), "");
            cause(repo, reason);
            repo.work();
            let expected = stuck.contains(reason).then(|| format!("t {reason}"));
            assert_eq!(heard(&receiver), Vec::from_iter(expected));
            repo.bench.assert_consistent();
        });
    }
}

#[test]
fn a_question_is_announced_while_its_batch_runs_and_again_only_after_a_reply() {
    in_repo_on_engines(|repo| {
        let receiver = Receiver::start();
        repo.agent("before", &[], &ends_with("question"));
        repo.announce_to(&receiver.url("/"), "");
        let list = format!("{}; touch slow\ntouch asks; {}\n", gate("slow"), ends_with("question"));
        fs::write(repo.bench.file("list"), list).unwrap();
        repo.run(&["agent", "claude", "-n", "todo", "--merge", "--each", "../list", "{line}"]);
        let workers = [repo.worker(&[]), repo.worker(&[])];
        repo.until_at("slow");
        until_heard(&receiver, &["todo.2 question"]);

        repo.run(&["reply", "todo.2", &ends_with("question")]);
        until_heard(&receiver, &["todo.2 question", "todo.2 question"]);
        repo.open("slow");
        repo.run(&["wait", "todo.1"]);
        workers.into_iter().for_each(Worker::kill);
        repo.work();
        let stored = repo.bench.texts("SELECT id AS value FROM dispatch_outbox");
        assert_eq!(stored.len(), 2, "{:?}", heard(&receiver));
        repo.bench.assert_consistent();
    });
}

#[test]
fn what_a_retry_or_a_repair_handles_is_not_announced() {
    in_repo(|repo| {
        let receiver = Receiver::start();
        repo.announce_to(&receiver.url("/"), "");
        let second_try = "test -e ~/tried || { touch ~/tried; exit 1; }; touch retried";
        repo.complete("retried", &["--max-failures", "2", "--backoff", "1ms"], second_try);
        repo.repairs_with("echo both >a");
        repo.complete("other", &["--merge"], "echo other >a");
        repo.agent("repaired", &["--merge"], "echo t >a");
        assert_eq!((repo.agent_runs(), repo.merged_file("a")), (2, "both".into()));
        assert_eq!(heard(&receiver), [""; 0]);
    });
}

#[test]
fn a_running_worker_announces_what_a_commit_sets_aside() {
    in_repo(|repo| {
        let receiver = Receiver::start();
        repo.with_identity();
        repo.announce_to(&receiver.url("/"), "");
        repo.agent("clash", &["--stack"], "echo clash >a");
        repo.agent("fits", &["--stack"], "touch fits");
        let _worker = repo.worker(&["--tick", "1s"]).ready();
        repo.sh("echo own >a; git commit -qam own");
        until_heard(&receiver, &["clash set_aside"]);
    });
}

#[test]
fn work_that_has_ended_meanwhile_is_announced_and_a_new_reason_is_no_news() {
    in_repo(|repo| {
        let receiver = Receiver::start();
        repo.with_identity();
        repo.announce_to(&receiver.url("/"), "");
        repo.work();
        repo.add("t", &[], "echo t >a; false");
        repo.add("next", &["--after-task", "t"], "true");
        repo.worker(&["--until-empty", "--notify="]).leaves_with(0);
        assert_eq!(heard(&receiver), [""; 0]);
        repo.work();
        repo.sh("echo own >a; git commit -qam own");
        repo.work();
        assert_eq!(repo.stands("t"), "needs_you conflict");
        let mut heard = heard(&receiver);
        heard.sort();
        assert_eq!(heard, ["next dependency_failed", "t failed"]);
    });
}

#[test]
fn failure_keeps_plain_commands_and_other_choices_get_nothing_new() {
    for (events, expected) in [
        ("failure,account,drained", "queue_drained task_ended task_ended"),
        ("failure,needs_you", "task_ended work_needs_you"),
        ("needs_you", "work_needs_you"),
    ] {
        in_repo(|repo| {
            let receiver = Receiver::start();
            repo.run(&["add", "false"]);
            repo.run(&["agent", "claude", &ends_with("question")]);
            let options = ["--until-empty", "--notify", &receiver.url("/"), "--notify-on", events];
            repo.worker(&options).leaves_with(0);
            let requests = receiver.requests();
            let mut types =
                Vec::from_iter(requests.iter().map(|it| text(&it.json()["type"]).to_owned()));
            types.sort();
            assert_eq!(types.join(" ").replace("leasehold.", ""), expected);
        });
    }
}

#[test]
fn a_chat_gets_the_link_and_the_question_only_if_they_are_set() {
    in_repo(|repo| {
        let chats = chats::start();
        let to = format!("ntfy+{}", chats.url("/topic"));
        let asks =
            r"printf '%s' 'Keep the old format?\nOUTCOME: question' >~/answer-$LEASEHOLD_TASK_ID";
        fs::write(repo.bench.file("asks"), asks).unwrap();
        repo.announce_to(&to, "");
        repo.agent("bare", &[], ". ~/asks");
        repo.announce_to(&to, "notify_question = true\npublic_url = 'https://example.com/queue/'");
        repo.agent("whole", &[], ". ~/asks");

        let requests = chats.requests();
        let [bare, whole] = &requests[..] else { panic!("{requests:?}") };
        assert_eq!(shown(bare), "bare (. ~/asks) needs you: the agent has a question.");
        let link = format!("https://example.com/queue/tasks/{}", text(&repo.show("whole")["id"]));
        let sentence = "whole (. ~/asks) needs you: the agent has a question.";
        assert_eq!(shown(whole), format!("{sentence}\nKeep the old format?\n{link}"));
        assert_eq!([bare.header("x-click"), whole.header("x-click")], ["", &link]);
    });
}
