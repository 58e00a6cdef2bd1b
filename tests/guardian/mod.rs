//! Guardians, tested with the real program, real tasks and real signals.
//!
//! A test that counts its descriptors, or kills a worker, does so in a separate process.

mod cgroups;
mod endings;
mod forked;
mod leaks;
mod leftovers;
mod locks;
mod logs;
mod starting;
mod support;
mod task_world;
mod trees;
mod workers;
