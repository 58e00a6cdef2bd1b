//! The tasks and batches around one of them: its dependencies and its dependents, several levels deep.

use std::collections::{HashMap, HashSet};

use super::listing::MOST_COUNTED;
use super::{Queue, TaskRef};
use crate::domain::batch::BatchCounts;
use crate::domain::status::Status;
use crate::error::Error;
use crate::report::phrases::{attention_of, command_of};
use crate::store::ops::{Side, batch_names, neighbours};

/// The levels on each side, and the nodes of each level.
const MAX_LEVELS: i32 = 4;
const MAX_PER_LEVEL: usize = 6;

/// The result of [`Queue::dependency_graph`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DependencyGraph {
    /// The first node is the task or batch that was asked for.
    pub nodes: Vec<GraphNode>,
    /// The dependencies between the nodes.
    pub edges: Vec<GraphEdge>,
}

/// A task, or a batch with all of its tasks.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct GraphNode {
    /// The id.
    pub id: String,
    /// The name, or else the masked command, or else the id.
    pub label: String,
    /// The status. `None` if it was removed.
    pub status: Option<Status>,
    /// Whether it has completed, but tools were denied or leftover processes were killed.
    pub needs_attention: bool,
    /// The counts, if it is a batch.
    pub batch: Option<BatchCounts>,
    /// Negative for dependencies, and positive for dependents. A dependency has a lower level than its dependent.
    pub level: i32,
    /// How many of its direct dependencies the graph leaves out, up to [`MOST_COUNTED`].
    pub more_dependencies: usize,
    /// How many of its direct dependents the graph leaves out, up to [`MOST_COUNTED`].
    pub more_dependents: usize,
}

/// One node waits for another. Both are indexes of [`DependencyGraph::nodes`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct GraphEdge {
    /// The node that comes first.
    pub dependency: usize,
    /// The node that waits.
    pub dependent: usize,
    /// Whether the dependency must complete. Otherwise any end will do.
    pub must_complete: bool,
}

impl Queue {
    /// Returns the dependencies and the dependents of the task or batch with this id, including completed ones. The graph
    /// has at most 24 nodes on each side, and counts the neighbours that it leaves out.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn dependency_graph(&self, id: &str) -> Result<DependencyGraph, Error> {
        let mut graph = DependencyGraph::default();
        graph.nodes.push(GraphNode { id: id.to_owned(), ..GraphNode::default() });
        if id.contains('\0') {
            return Ok(graph);
        }
        self.explore(&mut graph, Side::Dependencies).await?;
        self.explore(&mut graph, Side::Dependents).await?;
        graph.spread();
        self.describe_nodes(&mut graph.nodes).await?;
        Ok(graph)
    }

    async fn explore(&self, graph: &mut DependencyGraph, side: Side) -> Result<(), Error> {
        let mut open = 0..1;
        for distance in 1..=MAX_LEVELS + 1 {
            let first = graph.nodes.len();
            for near in open {
                let id = graph.nodes[near].id.clone();
                let mut found = self.read(neighbours(id.clone(), side, MOST_COUNTED)).await?;
                if (near, side) == (0, Side::Dependents) {
                    found.extend(self.dependents_of_own_batch(id).await?);
                }
                let mut seen = HashSet::new();
                found.retain(|(id, _)| seen.insert(id.clone()));
                for (id, must_complete) in found {
                    let has_room =
                        distance <= MAX_LEVELS && graph.nodes.len() - first < MAX_PER_LEVEL;
                    let mut far = graph.nodes.iter().position(|node| node.id == id);
                    if far.is_none() && has_room {
                        let level = if side == Side::Dependents { distance } else { -distance };
                        far = Some(graph.nodes.len());
                        graph.nodes.push(GraphNode { id, level, ..GraphNode::default() });
                    }
                    graph.link(near, far, side, must_complete);
                }
            }
            open = first..graph.nodes.len();
        }
        Ok(())
    }

    /// A task that waits for a batch waits for each of its tasks.
    async fn dependents_of_own_batch(&self, id: String) -> Result<Vec<(String, bool)>, Error> {
        let Some(place) = self.batch_places(vec![id]).await?.into_values().next() else {
            return Ok(Vec::new());
        };
        self.read(neighbours(place.batch_id, Side::DependentsOfWhole, MOST_COUNTED)).await
    }

    async fn describe_nodes(&self, nodes: &mut [GraphNode]) -> Result<(), Error> {
        let ids: Vec<String> = nodes.iter().map(|node| node.id.clone()).collect();
        let batches = self.read(batch_names(ids.clone())).await?;
        let tasks = self.tasks_by_id(ids.clone()).await?;
        let tasks: HashMap<&String, _> = tasks.iter().map(|task| (&task.id, task)).collect();
        for (node, TaskRef { id, name }) in nodes.iter_mut().zip(self.labels(ids).await) {
            let task = tasks.get(&id).copied();
            if batches.contains_key(&id) {
                node.batch = Some(self.batch_with_id(id.clone()).await?.counts);
            }
            node.status = node.batch.map(|counts| counts.status()).or_else(|| task?.state());
            node.needs_attention = task.and_then(attention_of).is_some();
            node.label = name.or_else(|| task.map(command_of)).unwrap_or(id);
        }
        Ok(())
    }
}

impl DependencyGraph {
    /// Adds an edge, or counts a neighbour that is no node.
    fn link(&mut self, near: usize, far: Option<usize>, side: Side, must_complete: bool) {
        let edge = |dependency, dependent| GraphEdge { dependency, dependent, must_complete };
        match (far, side) {
            (Some(far), _) if far == near => {}
            (Some(far), Side::Dependencies) => self.edges.push(edge(far, near)),
            (Some(far), _) => self.edges.push(edge(near, far)),
            (None, Side::Dependencies) => self.nodes[near].more_dependencies += 1,
            (None, _) => self.nodes[near].more_dependents += 1,
        }
    }

    /// Moves nodes outwards until each edge leads to a higher level. Collapsing batches can make a cycle, so the rounds are
    /// limited.
    fn spread(&mut self) {
        for _ in 0..2 * MAX_LEVELS {
            for edge in &self.edges {
                let (from, to) =
                    (self.nodes[edge.dependency].level, self.nodes[edge.dependent].level);
                if from >= to && to > 0 {
                    self.nodes[edge.dependent].level = from + 1;
                } else if from >= to && from < 0 {
                    self.nodes[edge.dependency].level = to - 1;
                }
            }
        }
    }
}
