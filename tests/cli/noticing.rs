//! Notifications on the command line, and bad notification settings.

use leasehold::Queue;
use leasehold::client::DispatchStatus;
use testkit::places::engines;

use crate::cli::program::Cli;

const HOOK: &str = "https://hooks.example.com/T0/hunter2?key=hunter3";

#[test]
fn a_receiver_that_no_worker_could_notify_is_refused_and_creates_no_store() {
    for engine in engines() {
        let cli = Cli::new(engine);
        for (options, message) in [
            (&["--notify", "ftp://example.com"][..], "notify"),
            (&["--notify", "http://u:hunter2@example.com/"], "password"),
            (&["--notify", "example.com/hook"], "command:NAME"),
            (&["--notify", "command:tell"], "--allow-command"),
            (&["--notify", "command:/bin/sh", "--allow-command", "sh"], "PATH"),
            (&["--notify", HOOK, "--notify-attempts", "0"], "1 to 1000"),
        ] {
            let words = [&["submit", "agent"], options].concat();
            cli.run(&words).refused(1, message);
        }
        let refused = cli.run(&["submit", "agent", "--notify", "http://u:hunter2@e.com/"]);
        assert!(!refused.err.contains("hunter2"), "{}", refused.err);
        cli.run(&["submit", "agent", "--notify-attempts", "3"]).wrong_usage("--notify");
        assert!(cli.is_untouched());
    }
}

#[test]
fn a_notification_is_listed_without_the_secrets_of_its_address() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = cli.submit(&["agent", "--notify", HOOK, "--notify-within", "1h"]);
        assert_eq!(cli.run(&["notifications", "--json"]).done(), "[]\n");
        cli.run(&["notifications", &id]).refused(1, "no notification with the id or task");
        cli.run(&["cancel", &id]).done();
        let listed = cli.run(&["notifications"]).done();
        assert!(listed.contains("https://hooks.example.com ") && listed.contains(&id), "{listed}");
        assert!(listed.contains("pending") && listed.contains("0/12"), "{listed}");
        assert!(!listed.contains("hunter"), "{listed}");
        assert!(!cli.run(&["why", &id]).done().contains("hunter"));
        assert!(!cli.run(&["list"]).done().contains("hunter"));
        let all = cli.json(&["notifications", "--json"]);
        assert_eq!(all.as_array().unwrap().len(), 1);
        let notification = &all[0];
        assert_eq!(
            (&notification["deliver_to"], &notification["status"]),
            (&HOOK.into(), &"pending".into())
        );
        assert_eq!(notification["payload"]["data"]["status"], "cancelled");
        let due = notification["next_attempt_at"].as_f64().unwrap();
        let created = notification["created_at"].as_f64().unwrap();
        assert!((due - created).abs() < 60.0, "the first attempt is due now: {notification}");
        assert_eq!(notification["expires_at"].as_f64(), Some(created + 3600.0));
        let of_task = cli.json(&["notifications", &id, "--json"]);
        assert_eq!(of_task, *notification);
        assert_eq!(
            cli.json(&["notifications", notification["id"].as_str().unwrap(), "--json"]),
            *notification
        );
        let shown = cli.run(&["show", &id]).done();
        let line = "notification: pending, attempt 0 of 12, to https://hooks.example.com\n";
        assert!(shown.contains(line), "{shown}");
        assert_eq!(cli.run(&["notifications", "--status", "delivered", "--json"]).done(), "[]\n");
        cli.run(&["notifications", "--status", "sent"]).wrong_usage("dead_letter");
        cli.run(&["notifications", "retry", &id]).refused(1, "is pending");
        cli.run(&["notifications", "retry", "nobody"]).refused(1, "there is no notification");
        cli.run(&["verify"]).done();
    }
}

#[test]
fn the_library_reads_what_the_command_line_shows() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = cli.submit(&["agent", "--key", "k", "--notify", HOOK]);
        cli.run(&["cancel", &id]).done();
        cli.add_worker("w", "[]", 0);
        let queue = Queue::open(&cli.place.url).unwrap();
        runtime.block_on(async {
            let pending = queue.notifications(Some(DispatchStatus::Pending), 10).await.unwrap();
            assert_eq!(serde_json::json!(pending), cli.json(&["notifications", "--json"]));
            for known in [&id, &pending[0].id] {
                assert_eq!(queue.find_notification(known).await.unwrap().as_ref(), pending.first());
            }
            assert_eq!(queue.task_id_for_key("k").await.unwrap().as_ref(), Some(&id));
            for unknown in ["other", "", "k\0"] {
                assert_eq!(queue.find_notification(unknown).await.unwrap(), None);
                assert_eq!(queue.task_id_for_key(unknown).await.unwrap(), None);
            }
            let workers = queue.workers().await.unwrap();
            assert_eq!(workers[0].worker.worker_id, "w");
            assert_eq!(serde_json::json!(workers), cli.json(&["workers", "--json"]));
            let found = queue.verify().await.unwrap();
            assert_eq!((found.tasks, found.notifications, found.faults), (1, 1, vec![]));
        });
    }
}

#[test]
fn a_worker_with_bad_notification_settings_does_not_start() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let short = cli.place.dir.path().join("short");
        std::fs::write(&short, "short").unwrap();
        for (options, message) in [
            (&["--notify-allow", "10.0.0.0/33"][..], "10.0.0.0/33"),
            (&["--notify-key-file", "no-such-file"], "no-such-file"),
            (&["--notify-key-file", short.to_str().unwrap()], "fewer than 16 bytes"),
            (&["--notify-timeout", "0s"], "positive"),
        ] {
            cli.run(&[&["worker", "--once"], options].concat()).refused(1, message);
        }
    }
}
