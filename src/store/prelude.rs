//! Diesel's prelude, with our way to run statements.

pub(crate) use diesel::prelude::*;

pub(crate) use super::erased::RunQueryDsl;
