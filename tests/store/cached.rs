//! Each connection prepares a hot statement only once.

use std::collections::HashSet;

use testkit::places::{Place, engines};

use crate::store::hot;
use crate::store::kit::{Event, Watched};

#[test]
fn hot_statements_are_prepared_once_per_connection() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut on = Watched::new(&place);
        let mut prepared = HashSet::new();
        for hot in hot::ALL {
            (hot.run)(&mut on, "first");
            prepared.extend(on.take().into_iter().filter_map(|event| match event {
                Event::Prepared(sql) => Some(sql),
                Event::Ran(_) => None,
            }));
        }
        for hot in hot::ALL {
            (hot.run)(&mut on, "second");
            for event in on.take() {
                match event {
                    Event::Prepared(sql) => {
                        panic!("{engine:?}, {}: prepared again: {sql}", hot.name)
                    }
                    Event::Ran(sql) => {
                        assert!(
                            prepared.contains(&sql),
                            "{engine:?}, {}: not prepared before: {sql}",
                            hot.name
                        );
                    }
                }
            }
        }
    }
}
