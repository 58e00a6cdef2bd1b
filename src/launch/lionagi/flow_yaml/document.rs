//! A YAML document with one mapping, as a list of parser events.

use std::mem::discriminant;
use std::ops::Range;

use granit_parser::{Event, Options, Parser, ScalarStyle, StructureStyle, Tag, options};

/// The events of the root mapping, from its start to its end.
pub(crate) struct Document<'a> {
    nodes: Vec<Node<'a>>,
}

/// An event and where it starts in the text, in bytes. The start does not include the tag.
struct Node<'a> {
    event: Event<'a>,
    start: usize,
}

impl<'a> Document<'a> {
    /// Parses the text. Returns `None` if the safe loader of `li` would not load a single mapping.
    /// The reason can be a syntax error, several documents, another root, an unknown tag, or a
    /// collection as a key.
    pub(crate) fn read(text: &'a str) -> Option<Self> {
        if !text.chars().all(is_allowed) {
            return None;
        }
        let mut nodes = Vec::new();
        let mut documents = 0;
        for item in Parser::new_from_str_with_options(text, parser_options()) {
            let (event, span) = item.ok()?;
            match event {
                Event::DocumentStart { .. } => documents += 1,
                Event::Alias { .. }
                | Event::Scalar { .. }
                | Event::SequenceStart { .. }
                | Event::SequenceEnd { .. }
                | Event::MappingStart { .. }
                | Event::MappingEnd { .. } => {
                    nodes.push(Node { event, start: span.byte_range()?.start })
                }
                _ => {}
            }
        }
        let document = Self { nodes };
        (documents == 1 && document.is_loadable()).then_some(document)
    }

    /// Whether `edited` is this document with this model.
    pub(crate) fn is_with_model(&self, edited: &str, model: &str) -> bool {
        Document::read(edited).is_some_and(|edited| {
            let before = self.without_model();
            let after = edited.without_model();
            edited.has_model(model)
                && before.len() == after.len()
                && before.into_iter().zip(after).all(|(before, after)| is_same(before, after))
        })
    }

    /// Whether the last `model` of the root has this value. A key that is an alias could be another
    /// `model`.
    fn has_model(&self, model: &str) -> bool {
        let value = Event::new_scalar(model.into(), ScalarStyle::double_quoted(), 0, None);
        let may_be_model = |entry: &Range<usize>| {
            self.is_model(entry.start) || self.nodes[entry.start].event.is_alias()
        };
        self.entries().into_iter().rfind(may_be_model).is_some_and(|entry| {
            self.is_model(entry.start) && is_same(&self.nodes[entry.start + 1].event, &value)
        })
    }

    /// The events of all entries of the root except `model`.
    fn without_model(&self) -> Vec<&Event<'a>> {
        let others = self.entries().into_iter().filter(|entry| !self.is_model(entry.start));
        others.flat_map(|entry| &self.nodes[entry]).map(|node| &node.event).collect()
    }

    /// Whether the root is written in braces.
    pub(crate) fn is_flow(&self) -> bool {
        matches!(
            self.nodes.first().map(|node| &node.event),
            Some(Event::MappingStart { style: StructureStyle::Flow, .. })
        )
    }

    /// Where the root mapping starts.
    pub(crate) fn start(&self) -> usize {
        self.nodes.first().map_or(0, |node| node.start)
    }

    /// Where the root mapping ends: at its closing brace, or at the next event.
    pub(crate) fn end(&self) -> usize {
        self.nodes.last().map_or(0, |node| node.start)
    }

    /// Where the last key of the root mapping starts.
    pub(crate) fn last_key(&self) -> usize {
        self.entries().last().map_or(0, |entry| self.nodes[entry.start].start)
    }

    /// The spaces in front of each key of a block mapping.
    pub(crate) fn indent<'t>(&self, text: &'t str) -> &'t str {
        let before = &text[..self.start()];
        &before[before.trim_end_matches(' ').len()..]
    }

    /// The entries of the root mapping, as ranges of events. Each begins with its key.
    fn entries(&self) -> Vec<Range<usize>> {
        let mut entries = Vec::new();
        let mut key = 1;
        while key + 1 < self.nodes.len() {
            let next = self.node_end(self.node_end(key));
            entries.push(key..next);
            key = next;
        }
        entries
    }

    /// The index after the node that starts at `index`.
    fn node_end(&self, index: usize) -> usize {
        let mut depth = 0_usize;
        for (offset, node) in self.nodes[index..].iter().enumerate() {
            match node.event {
                Event::SequenceStart { .. } | Event::MappingStart { .. } => depth += 1,
                Event::SequenceEnd { .. } | Event::MappingEnd { .. } => {
                    depth = depth.saturating_sub(1)
                }
                _ => {}
            }
            if depth == 0 {
                return index + offset + 1;
            }
        }
        self.nodes.len()
    }

    fn is_model(&self, index: usize) -> bool {
        match &self.nodes[index].event {
            Event::Scalar { value, tag, .. } => {
                value == "model" && tag.as_deref().is_none_or(|tag| is_one_of(tag, &["str"]))
            }
            _ => false,
        }
    }

    fn is_loadable(&self) -> bool {
        let root_is_mapping = match self.nodes.first().map(|node| &node.event) {
            Some(Event::MappingStart { tag, .. }) => {
                tag.as_deref().is_none_or(|tag| is_one_of(tag, &["map"]))
            }
            _ => false,
        };
        root_is_mapping
            && self.nodes.iter().all(|node| has_known_tag(&node.event))
            && self.has_hashable_keys()
    }

    fn has_hashable_keys(&self) -> bool {
        // For each open mapping, whether a key comes next. `None` for a sequence.
        let mut open: Vec<Option<bool>> = Vec::new();
        let mut collections = Vec::new();
        for Node { event, .. } in &self.nodes {
            let (collection, frame) = match event {
                Event::SequenceStart { anchor_id, .. } => (Some(*anchor_id), None),
                Event::MappingStart { anchor_id, .. } => (Some(*anchor_id), Some(true)),
                Event::Alias { anchor_id, .. } => {
                    (collections.contains(anchor_id).then_some(*anchor_id), None)
                }
                Event::Scalar { .. } => (None, None),
                _ => {
                    open.pop();
                    continue;
                }
            };
            if let Some(Some(key_is_next)) = open.last_mut() {
                if *key_is_next && collection.is_some() {
                    return false;
                }
                *key_is_next = !*key_is_next;
            }
            if matches!(event, Event::SequenceStart { .. } | Event::MappingStart { .. }) {
                collections.extend(collection.filter(|anchor| *anchor != 0));
                open.push(frame);
            }
        }
        true
    }
}

/// Both options follow the parser of `li`, which differs from newer YAML grammars.
fn parser_options() -> Options {
    let mut options = options! {
        block_scalar_eof_without_line_feed: true,
        bom_inside_document_as_content: true,
    };
    options.set_emit_comments(false);
    options
}

/// Whether two events stand for the same data.
fn is_same(one: &Event<'_>, other: &Event<'_>) -> bool {
    discriminant(one) == discriminant(other)
        && one.anchor_id() == other.anchor_id()
        && one.alias_id() == other.alias_id()
        && one.tag() == other.tag()
        && one.scalar().map(|(text, style)| (text, style.kind()))
            == other.scalar().map(|(text, style)| (text, style.kind()))
}

fn has_known_tag(event: &Event<'_>) -> bool {
    const SCALARS: [&str; 8] =
        ["str", "null", "bool", "int", "float", "binary", "timestamp", "merge"];
    match event {
        Event::Scalar { tag: Some(tag), .. } => is_one_of(tag, &SCALARS),
        Event::SequenceStart { tag: Some(tag), .. } => is_one_of(tag, &["seq", "omap", "pairs"]),
        Event::MappingStart { tag: Some(tag), .. } => is_one_of(tag, &["map", "set"]),
        _ => true,
    }
}

/// Whether the tag is a standard YAML tag with one of these names, or the bare `!`.
fn is_one_of(tag: &Tag, names: &[&str]) -> bool {
    let full = [tag.handle(), tag.suffix()].concat();
    full == "!" || full.strip_prefix("tag:yaml.org,2002:").is_some_and(|name| names.contains(&name))
}

/// Whether a YAML text may contain the character.
fn is_allowed(c: char) -> bool {
    matches!(c, '\t' | '\n' | '\r' | '\u{20}'..='\u{7e}' | '\u{85}' | '\u{a0}'..='\u{fffd}')
        || c > '\u{ffff}'
}
