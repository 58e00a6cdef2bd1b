//! Notifications in the formats of chat and push services, and the test notification.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use leasehold::internal::domain::notification::SigningKey;
use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::chats::{self, TOKEN, answer, shown};
use testkit::polling::{check, until};
use testkit::receiver::Receiver;

const LOCAL: [&str; 2] = ["--notify-allow", "127.0.0.1"];

fn until_delivered(bench: &Bench, count: usize) {
    until(|| {
        let rows = "SELECT status || coalesce(last_error, '') AS value FROM dispatch_outbox";
        let statuses = bench.texts(rows);
        check(statuses == vec!["delivered"; count], format!("{statuses:?}"))
    });
}

/// Returns the exit code and all output.
fn send_test(bench: &Bench, words: &[&str], variables: &[(&str, &str)]) -> (Option<i32>, String) {
    let mut program = bench.program([&["notifications", "test"], words].concat());
    let output = program.envs(variables.iter().copied()).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn each_service_shows_the_sentence_and_mentions_nobody() {
    on_engines(|bench| {
        let chats = chats::start();
        let name = "é@everyone<!here>[a](b)";
        let receivers = [
            ("", "/services/plain"),
            ("slack+", "/services/T/B/x"),
            ("mattermost+", "/services/mattermost"),
            ("discord+", "/api/webhooks/1/x"),
            ("discord+", "/api/webhooks/2/x/slack"),
            ("ntfy+", "/topic"),
        ];
        for (format, path) in receivers {
            let to = format!("{format}{}", chats.url(path));
            bench.submit_script(&["--name", name, "--notify", &to], "echo hunter2 >&2; exit 7");
        }
        let _worker = bench.worker(&LOCAL);
        until_delivered(bench, receivers.len());
        for request in chats.requests() {
            let text = shown(&request);
            assert!(text.starts_with('é') && text.ends_with(": exit code 7."), "{text}");
            for unwanted in ["@everyone", "<!", "](", "hunter2"] {
                assert!(!text.contains(unwanted), "{text}");
            }
            match request.path.as_str() {
                "/services/plain" => assert_eq!(request.json()["data"]["name"], name),
                "/topic" => {
                    assert!(request.header("x-title").starts_with("=?UTF-8?B?"), "{request:?}");
                    assert_eq!(request.header("x-priority"), "high");
                }
                _ => assert!(request.json()["data"].is_null(), "{text}"),
            }
        }
        bench.assert_consistent();
    });
}

#[test]
fn earlier_workers_are_kept_from_what_they_cannot_send() {
    on_engines(|bench| {
        // No worker is running, so nothing is sent.
        let receivers =
            ["https://example.com/a+b:c", "https://ntfy.sh/t", "ntfy+https://example.com/t"];
        let stored = receivers.map(|to| {
            let id = bench.submit_script(&["--notify", to], "true");
            assert!(bench.program(["cancel", &id]).output().unwrap().status.success());
            let kind =
                format!("SELECT kind AS value FROM dispatch_outbox WHERE schedule_run_id = '{id}'");
            let needs = bench.run(&id).required_capabilities.unwrap().0;
            format!("{} {}", bench.texts(&kind)[0], needs.contains("leasehold:formats"))
        });
        let (old, new) = ("leasehold.task_ended", "leasehold.message");
        assert_eq!(stored, [format!("{old} false"), format!("{new} false"), format!("{new} true")]);
        // As an earlier worker writes them.
        bench.place.raw().run(&format!(
            "INSERT INTO dispatch_outbox (id, kind, deliver_to, payload, next_attempt_at, created_at)
             VALUES ('x1', '{old}', 'ntfy+https://example.com/t', '{{}}', 0, 0), ('x2', '{old}', 'command:g++', '{{}}', 0, 0)"
        ));
        let kinds = "SELECT kind AS value FROM dispatch_outbox WHERE id LIKE 'x%' ORDER BY id";
        assert_eq!(bench.texts(kinds), [new, old]);
    });
}

#[test]
fn a_rate_limit_delays_the_next_attempt() {
    on_sqlite(|bench| {
        let limited = r#"{"message": "You are being rate limited.", "retry_after": 0.7}"#;
        let discord = Receiver::answering(move |number| match number {
            0 => answer(429, limited),
            _ => answer(200, "{}"),
        });
        bench.submit_script(&[], "true");
        let to = format!("discord+{}", discord.url("/api/webhooks/1/x"));
        bench.work(&["--until-empty", "--notify", &to, "--notify-backoff", "0.01"]);
        assert_eq!(discord.requests().len(), 2);
        let delays =
            "SELECT reason_summary AS value FROM status_transitions WHERE status = 'pending'";
        let delay = &bench.texts(delays)[0];
        assert!(delay.contains("next in 0.7 s") && delay.contains("rate limited"), "{delay}");
    });
}

#[test]
fn a_test_prints_the_answer_or_the_reason() {
    on_sqlite(|bench| {
        let chats = chats::start();
        let private = format!("ntfy+{}", chats.url("/private"));
        let (slack, discord) = (chats.url("/services/hunter2"), chats.url("/api/webhooks/hunter2"));
        let default = ("LEASEHOLD_NOTIFY", private.as_str());
        let token = ("LEASEHOLD_NOTIFY_TOKEN", TOKEN);
        for (words, variables, code, said) in [
            (&[][..], &[][..], 1, "no default receiver is set"),
            (&["teams+https://example.com/hunter2"], &[], 1, "give slack+"),
            (&[&slack], &[], 1, "allow it with --notify-allow"),
            (&[&slack, LOCAL[0], LOCAL[1]], &[], 0, "(HTTP 200: ok)"),
            (&[&discord, LOCAL[0], LOCAL[1]], &[], 1, "Cannot send an empty message"),
            (&["command:cat"], &[], 0, "Delivered to command:cat (exit code 0)"),
            (&["command:date"], &[], 1, "--allow-command date"),
            (&[], &[default], 1, "HTTP 403"),
            (&[], &[default, token], 0, "Delivered to http://127.0.0.1"),
            (&[], &[default, ("LEASEHOLD_NOTIFY_TOKEN", "a hunter2")], 1, "give only the token"),
            // Only the default receiver gets the token.
            (&[&format!("{private}?x"), LOCAL[0], LOCAL[1]], &[default, token], 1, "HTTP 403"),
        ] {
            let (exit_code, output) = send_test(bench, words, variables);
            assert_eq!(exit_code, Some(code), "{words:?}: {output}");
            assert!(output.contains(said) && !output.contains("hunter2"), "{words:?}: {output}");
        }
    });
}

#[test]
fn a_test_uses_the_file_and_both_signatures_cover_the_body_that_is_sent() {
    on_sqlite(|bench| {
        let chats = chats::start();
        let key = STANDARD.encode([7; 32]);
        let directory = bench.file(".config/leasehold");
        std::fs::create_dir_all(&directory).unwrap();
        let settings = format!(
            "[worker]\nnotify = 'ntfy+{}'\nnotify_on = ['failure']\nnotify_key_file = 'key'\nnotify_token_file = 'token'\n",
            chats.url("/private")
        );
        for (name, text) in [("config.toml", settings.as_str()), ("key", &key), ("token", TOKEN)] {
            std::fs::write(directory.join(name), format!("{text}\n")).unwrap();
        }
        let (code, output) = send_test(bench, &[], &[]);
        assert_eq!(code, Some(0), "{output}");
        let request = &chats.requests()[0];
        assert_eq!(shown(request), "This is a test notification from leasehold.");
        let timestamp = request.header("webhook-timestamp").parse().unwrap();
        let signatures = [STANDARD.encode(&key), key].map(|key| {
            let key = SigningKey::parse(format!("whsec_{key}").as_bytes()).unwrap();
            key.sign(request.header("webhook-id"), timestamp, &request.body)
        });
        assert_eq!(request.header("webhook-signature"), signatures.join(" "));
        let config = String::from_utf8(bench.program(["config"]).output().unwrap().stdout).unwrap();
        assert!(config.contains(&format!("worker.notify = {} (file)", chats.url(""))), "{config}");
    });
}
