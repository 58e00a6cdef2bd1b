//! Searches of the model in `lib.rs`. That is a crate of its own, so that it is compiled with optimization.

mod product;

use lease_model::bounds::{Bounds, small};
use lease_model::properties::promises;
use lease_model::protocol::Protocol;
use lease_model::search::{Findings, Until, first_word, search, search_all};
use lease_model::table::{Expected, Mode, chosen, modes};
use product::RULES;

#[test]
fn the_chosen_protocol_keeps_every_promise_and_reaches_every_possibility() {
    for mode in modes(RULES) {
        if let Expected::Clean { small } = &mode.expected {
            let findings = if full() {
                search(mode.protocol, Until::AnyBroken)
            } else {
                search_all(mode.protocol, small)
            };
            let unreached = findings.unreached(mode.protocol);
            print(&mode, &findings, &unreached);
            let name = mode.decision;
            assert!(findings.broken.is_empty(), "{name}: {}", findings.counterexamples());
            assert!(unreached.is_empty(), "{name}: never reached: {unreached:?}");
        }
    }
}

#[test]
fn each_flaw_breaks_the_promises_in_its_row_of_the_table() {
    for mode in modes(RULES) {
        if let Expected::Broken { promises, small } = mode.expected {
            let findings = search(within(&mode, small), Until::Found(promises));
            print(&mode, &findings, &[]);
            for promise in promises {
                assert!(findings.has_broken(promise), "{}: {promise} is not broken", mode.decision);
            }
        }
    }
}

#[test]
fn adoption_needs_a_later_kill_deadline_and_a_free_slot_lock() {
    for mode in modes(RULES) {
        if let Expected::Unreached { possibilities, small } = mode.expected {
            let protocol = within(&mode, small);
            let findings = search(protocol, Until::AnyBroken);
            let unreached = findings.unreached(protocol);
            print(&mode, &findings, &unreached);
            let name = mode.decision;
            assert!(findings.broken.is_empty(), "{name}: {}", findings.counterexamples());
            if full() {
                let words: Vec<&str> = unreached.iter().map(|name| first_word(name)).collect();
                assert_eq!(words, possibilities, "{name}");
            }

            let control = search(chosen(RULES, protocol.bounds), Until::Found(possibilities));
            for possibility in possibilities {
                assert!(!findings.has_reached(possibility), "{name}: {possibility} is reached");
                assert!(
                    control.has_reached(possibility),
                    "{name}: the chosen protocol does not reach {possibility}"
                );
            }
        }
    }
}

#[test]
fn every_promise_is_broken_by_some_mutant() {
    let modes = modes(RULES);
    for promise in promises() {
        let broken = |mode: &Mode| match mode.expected {
            Expected::Broken { promises, .. } => promises.contains(&first_word(promise.name)),
            _ => false,
        };
        assert!(modes.iter().any(broken), "{}: no mutant breaks it", promise.name);
    }
}

#[test]
fn the_chosen_protocol_is_searched_at_least_as_far_as_each_mutant() {
    for mode in modes(RULES) {
        if let Expected::Broken { small: narrow, .. } | Expected::Unreached { small: narrow, .. } =
            &mode.expected
        {
            let searched = small().iter().any(|wide| wide.contains(narrow));
            assert!(searched, "{}: no small search covers {narrow:?}", mode.decision);
        }
    }
}

/// Whether to use the bounds of the full search.
fn full() -> bool {
    std::env::var_os("LEASEHOLD_ROUNDS").is_some()
}

fn within(mode: &Mode, small: Bounds) -> Protocol {
    let bounds = if full() { mode.protocol.bounds } else { small };
    Protocol { bounds, ..mode.protocol }
}

/// Prints a line of the table. `unreached` is empty if the search ended early.
fn print(mode: &Mode, findings: &Findings, unreached: &[&str]) {
    let violations = findings.violations();
    let result = match unreached {
        _ if !violations.is_empty() => violations,
        [] => "none".to_owned(),
        _ => format!("never reached: {}", unreached.join("; ")),
    };
    let Findings { states, seconds, .. } = findings;
    println!("{:>4}  {:<46} {states:>9} {seconds:>6.1}s  {result}", mode.number, mode.decision);
}
