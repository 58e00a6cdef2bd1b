//! The files of `--each`. Their readers are private to the program, so they are compiled here once more.

#[path = "../../../src/cli/input/data_frame.rs"]
mod data_frame;
#[path = "../../../src/cli/input/front_matter.rs"]
mod front_matter;
#[path = "../../../src/cli/input/table.rs"]
mod reader;
#[path = "../../../src/cli/input/rows.rs"]
mod rows;

use leasehold::internal::domain::decode;

/// Each row fits the header, and any text survives being saved as CSV.
pub fn check(input: &[u8]) {
    let Ok(text) = decode::text(input) else { return };
    let wanted = ["a".to_owned(), "b".to_owned()];
    let read = match rows::is_json(&text) {
        true => rows::of_json(&text, &wanted),
        false if reader::has_column(&text, &wanted) => reader::read(&text, b',', &wanted),
        false => reader::read(&text, b'\t', &[]),
    };
    for rows in [read, rows::of_typed_lines(&text)].into_iter().flatten() {
        let width = rows.columns.len().max(1);
        assert!(rows.values.iter().all(|row| row.split('\0').count() == width), "{rows:?}");
        drop(rows.into_parameters());
    }

    let saved = format!("sep=,\na,b\n1,\"{}\"\n2,z\n", text.replace('"', "\"\""));
    let parameters = reader::read(&saved, b',', &wanted).unwrap().into_parameters().unwrap();
    assert_eq!(parameters.count(), 2);
    assert_eq!([parameters.row(0), parameters.row(1)], [["1", &text], ["2", "z"]]);
}
