mod world;

use proptest::prelude::*;

use super::*;
use world::{Files, World, edited, id_of};

impl World {
    fn branch(&self) -> String {
        id_of(&self.files(&self.tip()))
    }

    fn has(&self, commit: &CommitId) -> bool {
        self.ancestors(&self.tip()).contains(commit)
    }
}

#[test]
fn discarded_work_that_a_pull_request_brings_anyway_is_taken_and_stays() {
    for squash in [Some(""), None] {
        let mut world = World::new("");
        world.add("a", "a=1");
        world.add("b", "b=1");
        let request = world.tip();
        world.pushed = Some(request.clone());
        world.discard("b");
        world.add("c", "c=1");
        assert!(world.has(&request));
        assert_eq!(world.branch(), "a=1 c=1");

        world.take(&request, squash);
        assert_eq!(world.standings(), "a:taken b:taken c:offered");
        assert_eq!((&*world.branch(), world.series.branch.links.len()), ("a=1 b=1 c=1", 1));
    }
}

#[test]
fn a_step_that_undoes_an_open_pull_request_stays_on_offer() {
    for is_discarded in [false, true] {
        let mut world = World::new("");
        world.add("a", "a=1");
        let request = world.tip();
        world.pushed = Some(request.clone());
        world.add("undo", "a=");
        if is_discarded {
            world.discard("a");
        }
        world.change("other=1");
        assert!(world.standings().ends_with("undo:offered"));
        world.take(&request, Some(""));
        assert_eq!(world.standings(), "a:taken undo:offered");
        assert_eq!(world.branch(), "other=1");
    }
}

#[test]
fn only_the_users_own_undoing_is_a_revert() {
    let mut world = World::new("t=10");
    for (name, change) in [("raise", "t=30"), ("lower", "t=10"), ("new", "n=1"), ("edited", "e=1")]
    {
        world.add(name, change);
        world.take(&world.tip(), Some(""));
    }
    world.change("n= e=2");
    assert_eq!(world.standings(), "raise:taken lower:taken new:reverted edited:taken");
}

#[test]
fn a_revert_of_some_turns_leaves_the_others_taken() {
    for (revert, standings) in [
        ("one= two=", "a:reverted a:reverted"),
        ("two=", "a:taken a:reverted"),
        ("one=", "a:reverted a:taken"),
    ] {
        let mut world = World::new("");
        for change in ["one=1", "two=2"] {
            world.add("a", change);
            world.take(&world.tip(), Some(""));
        }
        world.change(revert);
        assert_eq!(world.standings(), standings);
    }
}

#[test]
fn a_revert_of_an_earlier_turn_takes_the_later_ones_off_the_branch() {
    let mut world = World::new("");
    world.add("a", "one=1");
    let request = world.tip();
    world.add("a", "two=2");
    world.take(&request, Some(""));
    world.change("one=");
    assert_eq!((&*world.standings(), &*world.branch()), ("a:reverted a:reverted", ""));

    let reverted = world.base.clone();
    world.change("one=1");
    assert_eq!(world.standings(), "a:taken a:reverted");
    world.base = reverted;
    assert_eq!(world.standings(), "a:reverted a:reverted");
}

#[test]
fn a_squash_is_judged_by_its_content() {
    for (left_out, standings) in [
        ("", "a:taken b:taken c:taken"),
        ("b2=", "a:taken b:part c:taken"),
        ("b1= b2=", "a:taken b:offered c:taken"),
        ("a=", "a:offered b:taken c:offered"),
        ("a= b1= b2=", "a:offered b:offered c:offered"),
    ] {
        let mut world = World::new("");
        world.add("a", "a=1");
        world.add("b", "b1=1 b2=2");
        world.add("c", "a=2");
        world.take(&world.tip(), Some(left_out));
        // A later edit hides nothing.
        world.change(if left_out.is_empty() { "a=3 b1=3" } else { "other=1" });
        assert_eq!(world.standings(), standings, "{left_out}");
    }
}

#[test]
fn a_rewritten_base_gets_its_dropped_steps_offered_again_without_its_old_commits() {
    let mut world = World::new("");
    let start = world.base.clone();
    world.change("key=secret");
    let leak = world.base.clone();
    world.add("a", "a=1");
    world.take(&world.tip(), None);
    world.add("b", "b=1");
    world.pushed = Some(world.tip());
    world.base = start;
    assert_eq!(world.standings(), "a:offered b:offered");
    assert_eq!(world.branch(), "a=1 b=1");
    assert!(!world.has(&leak));
}

#[test]
fn a_turn_that_the_base_drops_follows_the_discard_of_its_work() {
    let mut world = World::new("");
    let start = world.base.clone();
    world.add("a", "one=1");
    world.take(&world.tip(), Some(""));
    world.add("a", "two=2");
    world.discard("a");
    world.base = start;
    assert_eq!(world.standings(), "a:out a:out");
}

#[test]
fn a_conflict_holds_all_turns_of_its_work_and_ends_with_its_cause() {
    let mut world = World::new("log=0");
    world.add("a", "a=1");
    world.add("b", "b=1");
    world.add("a", "log=1");
    world.change("log=2");
    assert_eq!(world.standings(), "a:held b:offered a:held");
    assert_eq!(world.branch(), "b=1 log=2");
    world.change("log=0");
    assert_eq!(world.standings(), "a:offered b:offered a:offered");
}

#[test]
fn a_signed_commit_is_never_copied() {
    let mut world = World::new("");
    let start = world.base.clone();
    world.change("old=1");
    world.add("a", "a=1");
    world.add("user", "own=1");
    world.series.steps[1].results.clear();
    world.series.steps[1].is_signed = true;
    let signed = world.tip();
    world.change("new=1");
    world.discard("a");
    assert!(world.has(&signed));
    assert_eq!(world.branch(), "new=1 old=1 own=1");
    world.base = start;
    assert_eq!(world.standings(), "a:out user:held");
}

#[test]
fn small_corrections_count_as_taken_and_common_lines_as_nothing() {
    let change = |lines: &str| {
        let patch =
            format!("{}\ndiff --git f f\n@@\n{}\n", "0".repeat(40), lines.replace(' ', "\n"));
        parse_deltas(patch.as_bytes()).remove(0).1
    };
    for (own, gain, is_whole, is_part) in [
        ("+a +b +c +d +e", "+a +b +c +d +e +x", true, true),
        ("+a +b +c +d +e", "+a +b +c +d +x", true, true),
        ("+a +b +c +d +e", "+a +b +c +d", false, true),
        ("+a +b +c +d +e", "+a +b +c +x +y", false, true),
        ("+a +b +c +d +e", "+a +b", false, false),
        ("-a -b -c +d", "-a -b -c +x", false, false),
        ("+a +} +} +}", "+x +} +} +}", false, false),
    ] {
        let [own, gain] = [own, gain].map(change);
        let found = (own.is_within(&gain, &gain.without(&own)), own.is_partly_within(&gain));
        assert_eq!(found, (is_whole, is_part), "{own:?} in {gain:?}");
    }
}

proptest! {
    /// Each item has a file of its own. Some also undo an earlier item, or rewrite a shared file.
    #[test]
    fn the_branch_is_the_base_plus_its_offered_steps(actions in prop::collection::vec((0..10_u8, any::<prop::sample::Index>()), 1..40)) {
        let mut world = World::new("shared=0");
        for (n, (action, index)) in actions.into_iter().enumerate() {
            let offered = Vec::from_iter(world.series.offered().cloned());
            let step = offered.get(index.index(offered.len().max(1)));
            let name = step.map_or("none", |step| &step.results[0].name);
            match action {
                0 | 1 => _ = world.add(&format!("i{n}"), &format!("i{n}={n}")),
                2 => _ = world.add(&format!("i{n}"), &format!("i{n}={n} shared=s{n}")),
                3 => _ = world.add(&format!("i{n}"), &format!("i{n}={n} {name}=")),
                4 if let Some(step) = step => {
                    let before = world.branch();
                    let held = world.series.held().count();
                    let saved = world.series.clone();
                    world.discard(name);
                    if world.series.held().count() > held {
                        world.series = saved;
                    } else if n % 2 == 0 {
                        world.edit(|series| series.restore(&[step.id]));
                        prop_assert_eq!(world.branch(), before);
                    }
                }
                5 => world.change(&format!("user{n}=1")),
                6 => world.pushed = Some(world.tip()),
                7 if let Some(request) = world.pushed.take() => _ = world.take(&request, (n % 2 == 0).then_some("")),
                8 => {
                    let tip = world.tip();
                    prop_assert!(world.take(&tip, (n % 2 == 0).then_some("")));
                    prop_assert_eq!(world.files(&world.base), world.files(&tip));
                    world.follow();
                    prop_assert_eq!(world.series.offered().count(), 0, "{}", world.standings());
                }
                _ => {}
            }
            world.follow();

            // A merge is a fast-forward, and changes exactly what the offered steps do.
            prop_assert!(world.has(&world.base));
            let mut expected = world.files(&world.base);
            for step in world.series.offered() {
                let [before, after] = [&step.from, &step.commit].map(|commit| world.files(commit));
                expected.retain(|path, _| after.contains_key(path) || !before.contains_key(path));
                expected.extend(after.into_iter().filter(|(path, text)| before.get(path) != Some(text)));
            }
            prop_assert_eq!(world.branch(), id_of(&expected));

            // Work is taken if the base has its file, and only if the base has had that or a later step has removed it.
            let base = world.files(&world.base);
            for step in &world.series.steps {
                let name = &step.results[0].name;
                let removes = |it: &Step| {
                    let [before, after] = [&it.own.before, &it.own.after].map(|it| edited(Files::new(), it));
                    it.is_taken() && before.contains_key(name) && !after.contains_key(name)
                };
                let is_there = base.contains_key(name);
                prop_assert!(step.is_taken() || !is_there, "{name} is not taken");
                prop_assert!(!step.is_taken() || is_there || world.series.steps.iter().any(removes), "{name} is taken");
            }
        }
    }
}
