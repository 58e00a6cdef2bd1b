use super::*;

const CUDA: End<'_> = End::Failed("CUDA error: device 2 is unavailable");
const ECC: End<'_> = End::Failed("CUDA error: uncorrectable ECC error encountered");
const OOM: End<'_> = End::Failed("CUDA out of memory. Tried to allocate 2.00 GiB");
const TYPO: End<'_> = End::Failed("NameError: name 'lr' is not defined");

/// Each letter is a resource.
fn names(letters: &str) -> Vec<String> {
    letters.chars().map(String::from).collect()
}

#[derive(Default)]
struct Machine {
    health: Health,
    now: f64,
}

impl Machine {
    /// One on which a long task has just started on each of these resources. It is named after its resource.
    fn busy(resources: &str) -> Machine {
        let mut machine = Machine::default();
        for name in names(resources) {
            machine.health.begin(&name, "sweep", names(&name), 0.0);
        }
        machine
    }

    /// One on which `c` is set aside, while `a` and `b` are busy.
    fn with_bad_c() -> Machine {
        let mut machine = Machine::busy("ab");
        machine.fail(&["1", "2", "3"], "c");
        machine
    }

    fn end(&mut self, task: &str, end: End<'_>) -> Excuse {
        self.health.end(task, end, &names("abcd"), self.now)
    }

    fn run(&mut self, task: &str, resources: &str, seconds: f64, end: End<'_>) -> Excuse {
        self.health.begin(task, "sweep", names(resources), self.now);
        self.now += seconds;
        self.end(task, end)
    }

    fn fail(&mut self, tasks: &[&str], resources: &str) -> Vec<bool> {
        tasks.iter().map(|task| self.run(task, resources, 30.0, CUDA).is_excused).collect()
    }

    fn aside(&self) -> String {
        self.health.set_aside(&names("abcd")).into_keys().collect()
    }
}

#[test]
fn three_quick_failures_in_a_row_set_a_resource_aside_while_others_run_or_succeed() {
    let mut machine = Machine::busy("a");
    machine.fail(&["1", "2"], "c");
    machine.run("3", "c", 1.0, End::Other);
    assert_eq!(machine.aside(), "");
    machine.fail(&["4"], "c");
    assert_eq!(machine.aside(), "c");
    assert_eq!(Vec::from_iter(machine.health.failed_tasks("c")), ["4", "2", "1"]);

    let mut machine = Machine::default();
    machine.fail(&["1", "2", "3"], "c");
    assert_eq!(machine.aside(), "", "nothing shows that the tasks can work");
    machine.run("short", "a", 1.0, End::Succeeded);
    machine.fail(&["4"], "c");
    assert_eq!(machine.aside(), "c");
}

#[test]
fn a_success_or_a_late_failure_ends_a_streak() {
    for (seconds, end) in [(1.0, End::Succeeded), (LONG_RUN, CUDA)] {
        let mut machine = Machine::busy("a");
        machine.fail(&["1", "2"], "c");
        assert_eq!(machine.run("3", "c", seconds, end), Excuse::default());
        machine.fail(&["4", "5"], "c");
        assert_eq!(machine.aside(), "");
    }
}

#[test]
fn tasks_that_fail_everywhere_blame_nothing_and_are_not_excused() {
    let mut machine = Machine::default();
    // The resources take turns, so the three others are running at each failure.
    for step in 0..40 {
        let name = &names("abcd")[step % 4];
        machine.now += 5.0;
        assert_eq!(machine.end(name, TYPO), Excuse::default());
        machine.health.begin(name, "sweep", names(name), machine.now);
        assert_eq!(machine.aside(), "");
    }
}

#[test]
fn the_blame_is_taken_back_if_the_tasks_fail_elsewhere_too() {
    let mut machine = Machine::with_bad_c();
    machine.end("a", TYPO);
    assert_eq!(machine.aside(), "c");
    machine.end("b", TYPO);
    assert_eq!(machine.aside(), "", "the others were only slower to fail");

    for (task, error, aside) in [("4", TYPO, "c"), ("4", CUDA, ""), ("4", End::Failed(""), "c")] {
        let mut machine = Machine::with_bad_c();
        machine.end("a", End::Succeeded);
        machine.run(task, "a", 1.0, error);
        assert_eq!(machine.aside(), aside, "{error:?}");
    }
}

#[test]
fn the_same_error_on_two_resources_blames_the_tasks() {
    let mut machine = Machine::with_bad_c();
    machine.fail(&["4"], "d");
    assert_eq!(machine.aside(), "");

    let mut machine = Machine::busy("a");
    for (row, name) in names("bcd").iter().cycle().take(300).enumerate() {
        assert_eq!(machine.run(&row.to_string(), name, 1.0, OOM), Excuse::default());
        assert_eq!(machine.aside(), "");
    }
    machine.run("good", "b", 1.0, End::Succeeded);
    machine.fail(&["other"], "c");
    assert_eq!(machine.aside(), "", "the earlier failures stay forgiven");
    machine.fail(&["second", "third"], "c");
    assert_eq!(machine.aside(), "c");
}

#[test]
fn two_resources_with_the_same_fault_are_set_aside_later() {
    let mut machine = Machine::busy("ab");
    for round in 1..=13 {
        assert_eq!(machine.aside(), "", "round {round}");
        for name in names("cd") {
            machine.run(&format!("{name}{round}"), &name, 1.0, CUDA);
        }
    }
    assert_eq!(machine.aside(), "cd");
}

#[test]
fn probes_back_off_and_run_one_at_a_time_until_one_works() {
    let mut machine = Machine::with_bad_c();
    for backoff in [60.0, 240.0, 960.0, 3840.0, MAX_BACKOFF, MAX_BACKOFF] {
        assert!(!machine.health.is_probe_due("c", machine.now + backoff - 1.0));
        machine.now += backoff;
        assert!(machine.health.is_probe_due("c", machine.now));
        assert_eq!(machine.fail(&["probe"], "c"), [true]);
    }
    assert!(machine.health.is_probe_due("c", machine.now - 1.0), "the clock was set back");
    machine.health.probe_soon(&names("c"), machine.now);
    assert!(machine.health.is_probe_due("c", machine.now));

    machine.health.begin("probe", "sweep", names("c"), machine.now);
    machine.health.update(machine.now + LONG_RUN - 1.0, |_| true);
    assert!(!machine.health.is_probe_due("c", machine.now) && machine.aside() == "c");
    machine.health.update(machine.now + LONG_RUN, |_| true);
    assert_eq!(machine.aside(), "");
}

#[test]
fn the_last_usable_resource_is_never_set_aside() {
    let mut machine = Machine::with_bad_c();
    for task in ["4", "5", "6"] {
        machine.run(task, "d", 30.0, ECC);
    }
    let aside = |usable| String::from_iter(machine.health.set_aside(&names(usable)).into_keys());
    assert_eq!(["acd", "cd", "c", ""].map(aside), ["cd", "c", "", ""]);

    machine.health.begin("7", "sweep", names("c"), machine.now);
    assert_eq!(machine.health.end("7", CUDA, &names("c"), machine.now), Excuse::default());
}

#[test]
fn an_attempt_blames_all_its_resources_and_a_probe_only_the_suspect() {
    let mut machine = Machine::busy("a");
    machine.fail(&["1", "2", "3"], "cd");
    assert_eq!(machine.health.set_aside(&names("abcd"))["c"].shared_with, ["d"]);
    machine.run("4", "d", 1.0, End::Succeeded);
    machine.fail(&["5", "6", "7"], "cd");
    assert_eq!(machine.aside(), "c");

    let mut machine = Machine::default();
    machine.run("1", "abcd", 1.0, End::Succeeded);
    assert_eq!(machine.fail(&["2", "3", "4", "5"], "abcd"), [false; 4]);
    assert_eq!(machine.aside(), "");
}

#[test]
fn no_failure_on_a_bad_resource_counts_in_the_end() {
    let mut machine = Machine::busy("ab");
    assert_eq!(machine.fail(&["1", "2", "3"], "c"), [false, true, true]);
    assert_eq!(machine.run("1", "d", 1.0, TYPO), Excuse { is_excused: false, refunded: 1 });
    assert_eq!(machine.run("1", "d", LONG_RUN, TYPO), Excuse::default());
    assert!(machine.run("4", "d", LONG_RUN, End::Down).is_excused);
}

#[test]
fn a_retry_prefers_another_resource_and_waits_for_it_briefly() {
    let mut machine = Machine::busy("a");
    machine.run("other", "c", 30.0, ECC);
    machine.fail(&["1"], "b");
    let mut order = names("bcd");
    order.sort_by_key(|name| machine.health.rank("1", name));
    assert_eq!(order, names("dcb"));
    let avoids =
        |machine: &Machine, task, later| machine.health.avoids(task, "b", machine.now + later);
    assert!(avoids(&machine, "1", 0.0) && !avoids(&machine, "1", RETRY_PATIENCE));

    machine.fail(&["2", "3"], "b");
    assert!(avoids(&machine, "1", MAX_BACKOFF) && !avoids(&machine, "4", 0.0));
    assert!(avoids(&machine, "other", 0.0), "a task that has failed elsewhere is no probe");
}

#[test]
fn a_task_of_another_family_does_not_show_that_the_failing_ones_could_work() {
    let mut machine = Machine::default();
    machine.health.begin("long", "other", names("a"), 0.0);
    machine.fail(&["1", "2", "3", "4", "5"], "c");
    assert_eq!(machine.aside(), "");
}
