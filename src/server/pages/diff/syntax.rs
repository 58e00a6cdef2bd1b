//! Syntax colours, as the classes of the style sheet.

use std::path::Path;
use std::sync::LazyLock;

use syntect::easy::ScopeRangeIterator;
use syntect::parsing::{ParseState, Scope, ScopeStack, SyntaxSet};

static SYNTAXES: LazyLock<SyntaxSet> = LazyLock::new(two_face::syntax::extra_newlines);

/// The first prefix that fits a scope decides. An empty class is plain text.
static CLASSES: LazyLock<Vec<(Scope, &str)>> = LazyLock::new(|| {
    let classes = [
        ("comment", "comment"),
        (
            "",
            "keyword.operator.assignment keyword.operator.arithmetic keyword.operator.comparison meta.interpolation meta.template.expression",
        ),
        ("keyword", "keyword storage variable.language markup.heading"),
        (
            "type",
            "entity.name.tag entity.name.class entity.name.type entity.name.struct entity.name.enum support.type support.class",
        ),
        (
            "name",
            "entity.name support.function support.macro variable.function variable.annotation",
        ),
        ("string", "string markup.raw markup.underline.link"),
        ("constant", "constant support.constant entity.other.attribute-name"),
    ];
    let scopes = classes
        .into_iter()
        .flat_map(|(class, scopes)| scopes.split(' ').map(move |scope| (scope, class)));
    scopes.filter_map(|(scope, class)| Some((Scope::new(scope).ok()?, class))).collect()
});

/// Where each part of a line begins, and its class.
pub(super) type Colours = Vec<(usize, &'static str)>;

/// Colours the lines of one file, in their order.
#[derive(Clone)]
pub(super) struct Highlighter {
    parser: ParseState,
    scopes: ScopeStack,
}

impl Highlighter {
    /// Recognizes the language by the name of the file, or by a first line such as `#!/bin/sh`.
    pub(super) fn of(path: &str, first_line: &str) -> Option<Highlighter> {
        let path = Path::new(path);
        let mut names = [path.file_name(), path.extension()].into_iter().flatten();
        let syntax = names
            .find_map(|name| SYNTAXES.find_syntax_by_extension(name.to_str()?))
            .or_else(|| SYNTAXES.find_syntax_by_first_line(first_line))?;
        Some(Highlighter { parser: ParseState::new(syntax), scopes: ScopeStack::new() })
    }

    pub(super) fn line(&mut self, code: &str) -> Colours {
        let line = format!("{code}\n");
        let steps = self.parser.parse_line(&line, &SYNTAXES).unwrap_or_default();
        let mut colours = Colours::new();
        for (range, step) in ScopeRangeIterator::new(&steps, &line) {
            // A grammar that pops too much only costs colours.
            let _ = self.scopes.apply(step);
            let class_of =
                |scope: &Scope| CLASSES.iter().find(|(prefix, _)| prefix.is_prefix_of(*scope));
            let class = self
                .scopes
                .as_slice()
                .iter()
                .rev()
                .find_map(class_of)
                .map_or("", |(_, class)| class);
            if !range.is_empty() && colours.last().is_none_or(|(_, last)| *last != class) {
                colours.push((range.start, class));
            }
        }
        colours
    }
}
