//! Prints CSV.

use rustix::fs::{FileType, fstat};

use super::failure::Failure;
use super::out;
use crate::view::spreadsheet::{BYTE_ORDER_MARK, Spreadsheet};

pub(crate) fn print(sheet: Spreadsheet) -> Result<(), Failure> {
    let sheet = if out::is_terminal() { sheet.for_terminal() } else { sheet };
    let bytes = sheet.into_csv()?;
    let is_new_file = fstat(rustix::stdio::stdout()).is_ok_and(|file| {
        FileType::from_raw_mode(file.st_mode) == FileType::RegularFile && file.st_size == 0
    });
    if is_new_file && !bytes.is_ascii() {
        out::print(BYTE_ORDER_MARK)?;
    }
    out::copy(&bytes).map(drop)
}
