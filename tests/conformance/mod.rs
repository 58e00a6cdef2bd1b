//! leasehold gives the same answers as lionagi. The cases in `tests/vectors` were recorded from lionagi.
//!
//! `LEASEHOLD_VECTORS` names another directory of cases. Suites that need a store run on every engine.

mod actors;
mod argv;
mod capabilities;
mod claim;
mod reaper;
mod store_support;
mod submit;
mod support;
mod transitions;
mod yaml11;

use testkit::places::engines;

#[test]
fn argv() {
    argv::run(&support::directory()).assert_passed();
}

#[test]
fn capabilities() {
    capabilities::run().assert_passed();
}

#[test]
fn submit() {
    for engine in engines() {
        submit::run(engine).assert_passed();
        submit::typed_api_agrees(engine);
    }
}

#[test]
fn transitions() {
    for engine in engines() {
        transitions::run(engine).assert_passed();
    }
}

#[test]
fn reaper() {
    for engine in engines() {
        reaper::run(engine).assert_passed();
    }
}

#[test]
fn claim() {
    for engine in engines() {
        claim::run(engine).assert_passed();
    }
}

#[test]
fn reaper_through_the_actors() {
    actors::reaper().assert_passed();
}

#[test]
fn claim_through_the_actors() {
    actors::claim().assert_passed();
}
