//! Separates the code of a shell line from its text, to search it for bash syntax. It accepts any line, even an invalid one.

/// How the shell reads a character.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Context {
    Unquoted,
    Single,
    /// `$'…'`.
    DollarSingle,
    Double,
    Backticks,
    Comment,
    Arithmetic,
}

/// The command that is being read.
#[derive(Default)]
struct Command {
    has_program: bool,
    word: String,
    /// The number of open `case` statements. Inside one, `)` ends a pattern instead of a subshell.
    cases: usize,
}

impl Command {
    fn end_word(&mut self, separator: char) {
        let word = std::mem::take(&mut self.word);
        match (!self.has_program, &*word) {
            (_, "")
            | (true, "if" | "then" | "elif" | "else" | "while" | "until" | "do" | "{" | "!") => {}
            (true, "case") => self.cases += 1,
            (true, "esac") => self.cases = self.cases.saturating_sub(1),
            _ => self.has_program = true,
        }
        if !matches!(separator, ' ' | '\t') {
            self.has_program = false;
        }
    }
}

#[derive(Default)]
struct Scanner {
    command: Command,
    /// The commands that enclose the current substitution or subshell.
    outer: Vec<Command>,
    open: Vec<Context>,
    previous: Option<char>,
    is_escaped: bool,
    /// The delimiters of the here-documents that begin after this line.
    documents: Vec<String>,
    /// The current line of the first of them, once that has begun.
    document_line: Option<String>,
}

impl Scanner {
    fn context(&self) -> Context {
        self.open.last().copied().unwrap_or(Context::Unquoted)
    }

    fn close(&mut self) {
        if let Some(Context::Unquoted | Context::Backticks | Context::Arithmetic) = self.open.pop()
        {
            self.command = self.outer.pop().unwrap_or_default();
            self.command.word.push('_');
        }
    }

    fn open_command(&mut self, context: Context) {
        self.open.push(context);
        self.outer.push(std::mem::take(&mut self.command));
    }

    /// Consumes and returns the first character. After `<<` it consumes the delimiter too.
    fn next(&mut self, text: &mut &str) -> Option<char> {
        let (c, is_escaped) = (text.chars().next()?, std::mem::take(&mut self.is_escaped));
        *text = &text[c.len_utf8()..];
        if self.document_line.is_some() {
            self.read_document(c);
        } else {
            self.read_word(c, is_escaped);
            if !is_escaped {
                *text = self.read_code(c, text);
            }
        }
        self.previous = Some(if is_escaped && c != '\n' { '_' } else { c });
        Some(c)
    }

    fn read_word(&mut self, c: char, is_escaped: bool) {
        use Context::{Backticks, Comment, DollarSingle, Double, Single, Unquoted};
        let (context, command) = (self.context(), &mut self.command);
        match (context, c) {
            (_, '\n') if is_escaped => {}
            _ if is_escaped => command.word.push(c),
            (Single | DollarSingle, '\'') => {}
            (Single, _) | (Double, '\'') | (DollarSingle, '"' | '`') => command.word.push(c),
            (Unquoted | Backticks, ' ' | '\t' | '\n' | ';' | '&' | '|' | ')') | (Comment, '\n') => {
                command.end_word(c)
            }
            (Double, '(') if self.previous == Some('$') => {}
            (Comment, _) | (_, '\\' | '\'' | '"' | '`') | (Unquoted | Backticks, '(') => {}
            _ => command.word.push(c),
        }
    }

    fn read_document(&mut self, c: char) {
        let Some(line) = &mut self.document_line else { return };
        if c != '\n' {
            return line.push(c);
        }
        if self.documents.first().is_some_and(|end| end == line.trim_start_matches('\t')) {
            self.documents.remove(0);
        }
        self.begin_document();
    }

    fn begin_document(&mut self) {
        self.document_line = (!self.documents.is_empty()).then(String::new);
    }

    /// Consumes `c`, and returns the unread part of `rest`.
    fn read_code<'a>(&mut self, c: char, rest: &'a str) -> &'a str {
        use Context::{Backticks, Comment, DollarSingle, Double, Single, Unquoted};
        let begins_word = self.previous.is_none_or(|c| c.is_whitespace() || ";&|(".contains(c));
        let follows_dollar = self.previous == Some('$');
        match (self.context(), c) {
            (Single | DollarSingle, '\'') | (Double, '"') | (Backticks, '`') => self.close(),
            (Comment, '\n') => {
                self.close();
                self.begin_document();
            }
            (Single | Comment, _) => {}
            (_, '\\') => self.is_escaped = true,
            (DollarSingle, _) => {}
            (_, '`') => self.open_command(Backticks),
            (Double, c) if c != '(' || !follows_dollar => {}
            (context, '(') => {
                let is_arithmetic = context == Context::Arithmetic || rest.starts_with('(');
                self.open_command(if is_arithmetic { Context::Arithmetic } else { Unquoted });
            }
            (Unquoted, ')') if self.command.cases > 0 => {}
            (Unquoted | Context::Arithmetic, ')') => self.close(),
            (Context::Arithmetic, _) => {}
            (_, '\'') => self.open.push(if follows_dollar { DollarSingle } else { Single }),
            (_, '"') => self.open.push(Double),
            (_, '#') if begins_word => self.open.push(Comment),
            (_, '\n') => self.begin_document(),
            (_, '<') if let Some(rest) = rest.strip_prefix("<<") => return rest,
            (_, '<') if let Some(rest) = rest.strip_prefix('<') => {
                let rest = rest.trim_start_matches(['-', ' ', '\t']);
                let end = rest.find(|c: char| c.is_whitespace() || ";&|<>()".contains(c));
                let (word, rest) = rest.split_at(end.unwrap_or(rest.len()));
                self.documents.push(word.replace(['\'', '"', '\\'], ""));
                return rest;
            }
            _ => {}
        }
        rest
    }
}

/// Replaces literal text by `_`, so that only what the shell interprets is left.
pub(super) fn code_of(mut rest: &str) -> String {
    use Context::{Backticks, Comment, DollarSingle, Double, Single};
    let (mut scanner, mut code) = (Scanner::default(), String::new());
    loop {
        let (before, is_here_string) = (scanner.context(), rest.starts_with("<<<"));
        let is_literal = scanner.is_escaped || scanner.document_line.is_some();
        let Some(c) = scanner.next(&mut rest) else { return code };
        match (before, c, scanner.context()) {
            _ if is_literal => {}
            (Single | DollarSingle, ..) | (.., Comment) => {}
            (_, '\\', _) if rest.starts_with('\n') => code.push(' '),
            (_, '\\' | '"', _) | (.., Single) => code.push('_'),
            (Backticks, '`', _) => code.push(')'),
            (_, '$', _) if rest.starts_with("((") => {
                let (start, depth) = (rest, scanner.open.len());
                while scanner.next(&mut rest).is_some() && scanner.open.len() > depth {}
                // Inner parentheses and operators are not those of commands.
                let operators = ['(', ')', '<', '>', '&', '|', '='];
                code.extend([
                    "$((_ ",
                    &start[..start.len() - rest.len()].replace(operators, " "),
                    "))",
                ]);
            }
            (Double, '$', _) => {
                let end = match rest.starts_with('{') {
                    true => rest.find('}').map(|at| at + 1),
                    false => rest.find(|c: char| !c.is_alphanumeric() && c != '_'),
                };
                code.extend(["$", &rest[..end.unwrap_or(rest.len())], "."]);
            }
            (Double, _, Double) => {}
            _ if is_here_string => code += "<<<",
            _ => code.push(c),
        }
    }
}
