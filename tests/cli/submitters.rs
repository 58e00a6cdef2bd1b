//! Several users of one store: submitters, filters, and whose task a name means.

use serde_json::{Value, json};
use testkit::places::{Engine, engines};

use crate::cli::program::{Answer, Cli, run};

const ADA: &str = "ada@laptop";
const BOB: &str = "bob@gpu1";

struct User<'a>(&'a Cli, &'a str);

impl User<'_> {
    fn run(&self, words: &str) -> Answer {
        let mut command = self.0.command(words.split(' '));
        run(command.env("LEASEHOLD_SUBMITTER", self.1).env("LEASEHOLD_ALLOW_COMMANDS", "true"))
    }

    #[track_caller]
    fn out(&self, words: &str) -> String {
        let answer = self.run(words);
        assert_eq!(answer.code, Some(0), "{words}: {answer}");
        answer.out.trim_end().to_owned()
    }

    #[track_caller]
    fn json(&self, words: &str) -> Value {
        serde_json::from_str(&self.out(&format!("{words} --json"))).unwrap()
    }

    #[track_caller]
    fn submit(&self, name: &str) -> String {
        self.out(&format!("submit agent --name {name}"))
    }

    #[track_caller]
    fn listed(&self, options: &str) -> Vec<String> {
        let rows = self.json(&format!("list {options}"));
        rows.as_array().unwrap().iter().map(|row| row["id"].as_str().unwrap().to_owned()).collect()
    }

    #[track_caller]
    fn field(&self, task: &str, name: &str) -> Value {
        self.json(&format!("show {task}"))[name].clone()
    }
}

#[test]
fn a_name_means_ones_own_task_first() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let (ada, bob, eve) = (User(&cli, ADA), User(&cli, BOB), User(&cli, "eve@gpu1"));
        let (hers, his) = (ada.submit("train"), bob.submit("train"));
        assert_eq!(ada.field("train", "id"), json!(hers));
        assert_eq!(User(&cli, "ada@gpu1").field("train", "id"), json!(hers), "on another host");
        assert_eq!(User(&cli, "ada").field("train", "id"), json!(hers), "with her token");
        assert_eq!(eve.field("train", "id"), json!(his), "the newest, since she has none");

        let plot = ada.out("submit agent --after-task train");
        assert_eq!(ada.field(&plot, "after"), json!([hers]));
        assert_eq!(ada.json(&format!("history {plot}"))[0]["actor"], json!(ADA));
        ada.out(&format!("cancel {plot}"));

        assert_eq!(ada.run("cancel train").done(), "cancelled\n");
        assert_eq!(bob.field("train", "status"), json!("queued"));
        // Her ended task still has the name.
        ada.run("cancel train").refused(1, "train: already ended");

        let answer = eve.run("cancel train");
        assert_eq!(answer.err, format!("leasehold: submitted by {BOB}: train\n"));
        let history = bob.out("history train");
        let actors =
            history.lines().skip(1).map(|line| [BOB, "eve@gpu1"].map(|it| line.contains(it)));
        assert_eq!(actors.collect::<Vec<_>>(), [[true, false], [false, true]], "{history}");
    }
}

#[test]
fn the_same_account_on_another_host_is_another_user_of_a_shared_store() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let (here, there) = (User(&cli, "ubuntu@a"), User(&cli, "ubuntu@b"));
        let (older, newer) = (here.submit("train"), there.submit("train"));
        let expected = if engine == Engine::Sqlite { newer } else { older };
        assert_eq!(here.field("train", "id"), json!(expected));
    }
}

#[test]
fn a_change_by_pattern_skips_the_tasks_of_others() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let (ada, bob) = (User(&cli, ADA), User(&cli, BOB));
        let (hers, his) = (ada.submit("plot-1"), bob.submit("plot-2"));
        assert_eq!(ada.listed("plot-*"), [&*hers, &*his]);
        let skipped =
            format!("skipped plot-2: submitted by {BOB}; select them with --submitter {BOB}");

        let answer = ada.run("cancel plot-*");
        assert!(answer.code == Some(0) && answer.err.contains(&skipped), "{answer}");
        assert_eq!(ada.listed("--status queued"), [&*his]);
        ada.out("cancel plot-* --submitter *");
        assert!(ada.listed("--status queued").is_empty());

        assert!(ada.run("retry plot-*").err.contains(&skipped));
        assert_eq!(bob.field("plot-2", "id"), json!(his));
        assert!(ada.run("remove plot-*").err.contains(&skipped));
        assert_eq!(ada.listed("--status cancelled"), [&*his]);

        assert_eq!(ada.out("prune --mine"), "0 tasks removed");
        assert_eq!(ada.out("prune --submitter bob"), "1 task removed");
    }
}

#[test]
fn lists_show_and_filter_by_the_submitter() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let (ada, bob) = (User(&cli, ADA), User(&cli, BOB));
        let first = ada.submit("train");
        assert!(!ada.out("list").contains("SUBMITTER"));
        let (his, adams) = (bob.submit("train"), User(&cli, "adam@laptop").submit("x"));
        let second = ada.submit("plot");
        ada.out("cancel plot");

        let table = ada.out("list");
        assert!(
            table.contains("SUBMITTER") && table.contains(ADA) && table.contains(BOB),
            "{table}"
        );
        assert!(ada.out("status").contains(&format!("train {his:.4}")));
        assert!(ada.out("status").contains(" (bob)"));
        assert!(ada.out("list --csv").lines().next().unwrap().contains(",submitter,"));
        assert!(ada.out(&format!("show {his}")).contains(&format!("\nsubmitter: {BOB}\n")));
        assert_eq!(ada.json("list")[1]["submitter"], json!(BOB));
        for (options, expected) in [
            ("--mine", vec![&*first, &*second]),
            ("--mine --limit 1", vec![&*second]),
            ("--submitter ada --status queued", vec![&*first]),
            ("--submitter ada --status cancelled --status queued", vec![&*first, &*second]),
            ("--mine --group waiting", vec![&*first]),
            ("--mine --group ended", vec![&*second]),
            ("--submitter bob@gpu1", vec![&*his]),
            ("--submitter bob train", vec![&*his]),
            ("--submitter adam", vec![&*adams]),
            ("--submitter bob@gpu", vec![]),
            ("--submitter Bob", vec![]),
            ("--submitter %", vec![]),
            ("--submitter '", vec![]),
        ] {
            assert_eq!(ada.listed(options), expected, "{options}");
        }
        assert!(
            ada.out("list --mine --limit 1").ends_with("1 older task: see --limit and --status")
        );

        ada.run("cancel plot --submitter bob").refused(1, "no task of this submitter matches");
        ada.run(&format!("cancel {his} --mine")).refused(1, "leave out the submitter");
        ada.out("cancel --mine --status queued");
        assert_eq!(ada.listed("--status queued"), [his, adams]);
        User(&cli, "a b").run("list").refused(1, "the submitter cannot be \"a b\"");
    }
}

#[test]
fn every_way_of_queueing_records_the_submitter() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let (ada, bob) = (User(&cli, ADA), User(&cli, BOB));
        let hers = ada.out("add --name sweep --each n=1..2 -- true {n}");
        bob.out("add --name sweep --each n=1..3 -- true {n}");
        assert_eq!(ada.field("sweep", "id"), json!(hers));
        assert_eq!(bob.field("sweep", "submitter"), json!(BOB));
        assert_eq!(ada.field("sweep.2", "submitter"), json!(ADA));
        assert_eq!(ada.listed("--batches --mine"), [hers]);
        assert_eq!(ada.listed("sweep --submitter bob").len(), 3);
        ada.out("cancel sweep");
        assert_eq!(bob.listed("--mine --status queued").len(), 3);

        // Her name for the task leads her to the retry.
        let retry = bob.out("retry sweep.1 --submitter ada");
        assert_eq!(ada.field("sweep.1", "id"), json!(retry));

        ada.out("schedule add nightly @daily -- true");
        bob.out("schedule run nightly");
        assert_eq!(bob.field("nightly", "submitter"), json!(ADA));

        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "{\"action_kind\": \"agent\"}\n".repeat(3)).unwrap();
        let ci = User(&cli, "ci");
        ci.out(&format!("submit --from {}", file.path().display()));
        assert_eq!(ci.listed("--mine").len(), 3);
    }
}

#[test]
fn the_tasks_of_a_bulk_submit_share_their_submitter_until_the_last_is_removed() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let (ada, bob, file) =
            (User(&cli, ADA), User(&cli, BOB), cli.place.dir.path().join("tasks"));
        std::fs::write(&file, "{\"command\": [\"true\"]}\n".repeat(1001)).unwrap();
        let ids = ada.out(&format!("submit --from {}", file.display()));
        let ids: Vec<&str> = ids.lines().collect();
        let count = |table| {
            cli.place.raw().texts(&format!("SELECT 'x' AS value FROM leasehold_{table}")).len()
        };
        assert_eq!((count("tasks"), count("submitters")), (0, 2));
        assert_eq!(bob.json("list --submitter ada -n 1")[0]["id"], ids[1000]);
        assert_eq!(bob.json("list --mine"), json!([]));
        bob.out(&format!("edit {} --timeout 1h", ids[0]));
        bob.out("cancel --status queued");
        let retry = bob.out(&format!("retry {}", ids[0]));
        bob.out(&format!("remove {}", ids[2..].join(" ")));
        for id in [ids[0], ids[1], &retry] {
            assert_eq!(bob.json(&format!("show {id}"))["submitter"], ADA);
        }
        assert_eq!(count("submitters"), 1);
    }
}
