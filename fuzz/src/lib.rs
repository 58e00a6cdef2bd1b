//! What the fuzz targets check.

pub mod checks;

use checks::guardian::{domain, process};
