use super::Progress::{Dropped, Ended, Expired, NotStarted, Started, Withdrawn};
use super::*;

/// Items are separated by commas. One that begins with `>` follows the item before it.
fn list(items: &str) -> TodoList {
    let item = |text: &str| {
        let checkbox = match text {
            _ if text.contains("[x]") => Checkbox::Ticked,
            _ if text.contains("[ ]") => Checkbox::Open,
            _ => Checkbox::Absent,
        };
        let item = TodoItem::new(text.trim_start_matches('>'), checkbox);
        TodoItem { follows_previous: text.starts_with('>'), ..item }
    };
    TodoList::new("here", items.split(", ").map(item).collect())
}

fn rows(rows: &[(&str, Progress)]) -> Vec<Row> {
    let row = |(&(text, progress), number): (&(&str, Progress), i32)| Row {
        number: Some(number),
        text: text.into(),
        source: Some("here".into()),
        progress,
    };
    rows.iter().zip(1..).map(row).collect()
}

fn planned(items: &str, rows: &[Row]) -> Plan {
    plan(&list(items), rows, &BTreeSet::new())
}

#[test]
fn a_reworded_item_replaces_its_row_and_keeps_its_place() {
    let plan = planned("a, >B2, >c", &rows(&[("a", Ended), ("b", NotStarted), ("c", NotStarted)]));
    assert_eq!((plan.added, plan.removed), (vec![1], vec![(1, Removal::Unlisted)]));
    assert_eq!(plan.order, [(1, None), (4, Some(1)), (3, Some(4))]);
}

#[test]
fn the_order_passes_over_ticked_items_and_ends_with_its_list() {
    let plan = planned("a, >[x] b, >c, [x] d, >e, f", &[]);
    assert_eq!(plan.order, [(1, None), (2, Some(1)), (3, None), (4, None)]);
    assert_eq!(plan.added, [0, 1, 2, 3]);
}

#[test]
fn a_list_removes_only_its_own_unfinished_rows() {
    let mut rows = rows(&["a", "b", "c", "d", "e", "f"].map(|text| (text, NotStarted)));
    rows[1].progress = Started;
    rows[2].progress = Ended;
    rows[3].source = Some("another branch".into());
    rows[4].source = None;
    rows[5].source = None;
    let plan = planned("[x] a, [x] d, [x] f", &rows);
    assert_eq!(plan.removed, [(0, Removal::Ticked), (1, Removal::Unlisted), (5, Removal::Ticked)]);
}

#[test]
fn only_withdrawn_and_expired_items_come_back() {
    let plan = planned("a, b, c, c.", &rows(&[("a", Withdrawn), ("b", Expired), ("c", Ended)]));
    assert_eq!((plan.added, plan.replaced, plan.known), (vec![0, 1], vec![1], vec![2]));
    assert_eq!(plan.repeated, 1);
}

#[test]
fn bullets_beside_a_checkbox_are_notes_also_after_its_tick() {
    let rows = rows(&[("a", NotStarted), ("b", Ended)]);
    let first = planned("a, [ ] b, note", &rows);
    assert_eq!((first.added, first.removed, first.notes.len()), (vec![], vec![], 1));
    assert_eq!(plan(&list("a, [x] b, note, new"), &rows, &first.notes).added, [2]);
    assert_eq!(plan(&list("a, note"), &rows, &first.notes).added, [1]);
}

#[test]
fn a_new_item_that_resembles_a_finished_one_is_named() {
    let plan = planned("Add A!, Add B!", &rows(&[("add a", Ended), ("add b", NotStarted)]));
    assert_eq!(plan.lookalikes, [(3, 0)]);
}

#[test]
fn other_lines_below_a_started_item_make_no_new_one() {
    let rows =
        rows(&[("a", Ended), ("b", Started), ("c", Dropped), ("d", NotStarted), ("e", Ended)]);
    let plan =
        planned("a\n  - fine, b\n  - more, c\n  - hint, d\n  - more, e, e\n  - again", &rows);
    assert_eq!(plan.amended, [0, 1]);
    assert_eq!((plan.added, plan.removed), (vec![2, 3, 5], vec![(3, Removal::Unlisted)]));
}

#[test]
fn a_ticked_sub_item_replaces_a_row_that_has_not_started() {
    let rows = rows(&[("a\n  - [ ] b", NotStarted), ("c\n  - [ ] d", Started)]);
    let items = ["a\n  - [x] b", "c\n  - [x] d"].map(|text| TodoItem::new(text, Checkbox::Open));
    let plan = plan(&TodoList::new("here", items.into()), &rows, &BTreeSet::new());
    assert_eq!((plan.added, plan.removed), (vec![0], vec![(0, Removal::Unlisted)]));
}

#[test]
fn a_ticked_item_keeps_its_followers_until_it_has_ended() {
    for (progress, follows) in [(Started, Some(1)), (Ended, None)] {
        let plan = planned("[x] a, >b", &rows(&[("a", progress), ("b", NotStarted)]));
        assert_eq!(plan.order, [(2, follows)]);
    }
}
