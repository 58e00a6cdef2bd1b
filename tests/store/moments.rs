//! The clock of the store decides when a lease expires.

use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::run::Attempt;
use leasehold::internal::store::ops::{self, ClaimOutcome};
use leasehold::internal::store::{Mode, Moment, Store, StoreUrl};
use testkit::places::{Engine, Place, engines};

use crate::store::kit::{claim, submit};

/// How far the server's clock is ahead of this host's, in seconds.
const AHEAD: f64 = 1000.0;
/// How long the test may take between two readings of the clocks, in seconds.
const SLACK: f64 = 100.0;

/// Opens the store. Also returns how far its clock is ahead of this host's.
fn store_with_its_clock(place: &Place) -> (Store, f64) {
    let (url, ahead) = match place.engine {
        Engine::Sqlite => (place.url.clone(), 0.0),
        Engine::Postgres => (place.with_a_clock_ahead_by(AHEAD), AHEAD),
    };
    let url = StoreUrl::parse(&url).unwrap();
    (Store::open(&url, Mode::Write).unwrap(), ahead)
}

#[test]
fn the_clock_of_the_store_decides_when_a_lease_expires() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let (mut store, ahead) = store_with_its_clock(&place);
        let name = engine.name();
        let assert_from_now = |at: f64, seconds: f64| {
            let off = at - SystemClock.now() - ahead - seconds;
            assert!((-SLACK..=1.0).contains(&off), "{name}: {off} s off");
        };
        assert_from_now(store.read(&ops::read_clock()).unwrap(), 0.0);

        store.write(&submit("r")).unwrap();
        let mut first = claim("r", None, "old", "f1");
        first.lease_expires_at = Moment::FromNow(300.0);
        assert_eq!(store.write(&first).unwrap(), ClaimOutcome::Won { attempt: 1 });
        let expiry = |store: &mut Store| {
            let run = store.read(&ops::find_task("r".into())).unwrap().unwrap();
            run.lease_expires_at.unwrap()
        };
        assert_from_now(expiry(&mut store), 300.0);

        let attempt = Attempt { task_id: "r".into(), attempt: 1 };
        let renew = |seconds| ops::Renew {
            owner: "old".into(),
            attempts: vec![attempt.clone()],
            lease_expires_at: Moment::FromNow(seconds),
        };
        assert_eq!(store.write(&renew(600.0)).unwrap().len(), 1);
        assert_from_now(expiry(&mut store), 600.0);
        assert_eq!(
            store.write(&renew(10.0)).unwrap().len(),
            1,
            "{name}: a shorter renewal succeeds"
        );
        assert_from_now(expiry(&mut store), 600.0);

        let expired = |store: &mut Store, seconds| {
            let page = ops::expired_leases(Moment::FromNow(seconds), ops::START);
            store.read(&page).unwrap().rows.len()
        };
        assert_eq!((expired(&mut store, 400.0), expired(&mut store, 700.0)), (0, 1), "{name}");
        let lasts = |store: &mut Store, seconds| {
            let see = ops::see_task("r".into(), Moment::FromNow(seconds));
            store.read(&see).unwrap().unwrap().is_lease_valid
        };
        assert_eq!((lasts(&mut store, 400.0), lasts(&mut store, 700.0)), (true, false), "{name}");

        let adopt = |seconds| ops::Adopt {
            attempt: attempt.clone(),
            from: "old".into(),
            to: "new".into(),
            now: Some(Moment::FromNow(seconds)),
            lease_expires_at: Moment::FromNow(900.0),
        };
        assert!(!store.write(&adopt(700.0)).unwrap(), "{name}: an expired lease cannot be adopted");
        assert!(store.write(&adopt(400.0)).unwrap(), "{name}");
        assert_from_now(expiry(&mut store), 900.0);
    }
}
