//! Large values on a slow link to PostgreSQL.

use testkit::bench::{Bench, Worker, on_postgres};
use testkit::polling::{check, until};
use testkit::proxy::{Proxy, Way};

use crate::worktrees::support::{assert_has, exits};

const SIZE: usize = 1_000_000;

fn worker_through(bench: &Bench, proxy: &Proxy) -> Worker {
    std::fs::write(bench.file("input"), "x".repeat(SIZE)).unwrap();
    let mut program = bench.program(["worker", "-j", "2", "--lease-ttl", "15"]);
    program.env("LEASEHOLD_STORE", &proxy.url);
    Worker::start(program, bench.log_file()).ready()
}

fn until_renewed_during_a_stall(bench: &Bench, proxy: &Proxy, id: &str) {
    until(|| check(proxy.is_holding_data(), "no transfer has stalled"));
    let before = bench.until_status(id, "running").lease_expires_at;
    until(|| check(bench.run(id).lease_expires_at > before, "the lease is not renewed"));
}

#[test]
fn a_download_holds_up_neither_leases_nor_other_tasks() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        let _worker = worker_through(bench, &proxy);
        proxy.stall_large(Way::Down);
        let large = bench.submit_script(&["--stdin", "input"], "cmp ~/input");
        until_renewed_during_a_stall(bench, &proxy, &large);
        bench.until_status(&bench.submit_script(&[], "true"), "completed");
        proxy.speak_again();
        assert_eq!(bench.until_status(&large, "completed").lease_attempts, 1);
    });
}

#[test]
fn a_renewal_overtakes_an_upload() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        let _worker = worker_through(bench, &proxy);
        let id = bench.submit_script(&[], "until test -e ~/go; do sleep 0.1; done");
        bench.until_status(&id, "running");
        proxy.stall_large(Way::Up);
        let add = ["schedule", "add", "large", "@daily", "--stdin", "input", "--", "true"];
        exits(0, &mut bench.program(add));
        bench
            .place
            .raw()
            .run("UPDATE leasehold_schedules SET next_at = next_at - 86400, catch_up = 1e6");
        until_renewed_during_a_stall(bench, &proxy, &id);
        proxy.speak_again();
        std::fs::write(bench.file("go"), "").unwrap();
        assert_eq!(bench.until_status(&id, "completed").lease_attempts, 1);
    });
}

#[test]
fn commands_that_show_a_line_of_a_task_do_not_download_its_input() {
    on_postgres(|bench| {
        let proxy = Proxy::to(&bench.place.url);
        std::fs::write(bench.file("input"), "x".repeat(SIZE)).unwrap();
        let run = |line: &str| {
            let words = line.replace("LONG", &vec!["é".repeat(SIZE / 50); 10].join(" "));
            let mut program = bench.program(words.split_whitespace());
            program.stdin(std::fs::File::open(bench.file("input")).unwrap());
            let shown = exits(0, program.env("LEASEHOLD_STORE", &proxy.url)).0;
            (shown, proxy.take_count(Way::Down))
        };
        let small = |line: &str| {
            let (shown, bytes) = run(line);
            assert!(bytes < SIZE, "{line}: {bytes} bytes");
            shown
        };
        small("add --name input --stdin input -- true");
        small("add --name long -- true first LONG");
        small("agent claude --allow-command claude --name prompt --after 1h --access read -");
        for line in ["", "list", "list --json", "report", "why input", "why long", "show input"] {
            small(line);
        }
        assert_has(small("show input"), "1000000 bytes");
        small("schedule add nightly @daily --stdin input -- true");
        small("schedule list");
        assert!(run("show prompt").1 < 2 * SIZE, "the prompt comes once");
        small("cancel prompt");
        bench.work(&["--until-empty"]);
        for line in ["", "list", "report", "wait input long", "log long", "history long"] {
            small(line);
        }
        assert_has(small("report --json"), "true first ");
        for line in ["--json", "list --csv", "show long --json"] {
            assert!(run(line).0.len() > SIZE / 3, "{line} has whole commands");
        }
        small("remove prompt");
        small("clean");
    });
}
