//! The stores and programs of earlier releases keep working. See README.md in this directory.

mod fixture;
mod hosts;
mod migrating;
mod programs;
mod stores;
