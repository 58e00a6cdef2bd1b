//! Python's format specification, such as `02d`, `.1e` and `>8`, for values that are text.

use std::sync::LazyLock;

use regex_lite::Regex;

const MAX_WIDTH: usize = 10_000;

static SYNTAX: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r"^(?:(.)?([<>^=]))?([-+])?(#)?(0)?(\d+)?([,_])?(?:\.(\d+))?([bdoxXeEfFgG%s])?$")
        .ok()
});

#[derive(Debug, Clone)]
pub(crate) struct Format {
    fill: Option<char>,
    align: Option<char>,
    sign: Option<char>,
    is_alternate: bool,
    has_zeros: bool,
    width: usize,
    separator: Option<char>,
    pub precision: Option<usize>,
    kind: Option<char>,
}

impl Format {
    /// `{lr:0.1}`, `{n:5}` and `{n: d}` are not formats here, since Hydra, jq and JavaScript write objects like that.
    pub fn parse(text: &str) -> Option<Format> {
        let found = SYNTAX.as_ref()?.captures(text)?;
        let character = |group| found.get(group).and_then(|it| it.as_str().chars().next());
        let number = |group| found.get(group).map(|it| it.as_str().parse().unwrap_or(usize::MAX));
        let format = Format {
            fill: character(1),
            align: character(2),
            sign: character(3),
            is_alternate: character(4).is_some(),
            has_zeros: character(5).is_some(),
            width: number(6).unwrap_or(0),
            separator: character(7),
            precision: number(8),
            kind: character(9),
        };
        let is_padding = format.has_zeros && format.width > 0;
        let is_number = text.parse::<f64>().is_ok() && !is_padding && !text.starts_with('.');
        (!text.is_empty() && !is_number).then_some(format)
    }

    /// An error continues a sentence that begins with the value.
    pub fn apply(&self, value: &str) -> Result<String, &'static str> {
        if self.width.max(self.precision.unwrap_or(0)) > MAX_WIDTH {
            return Err("would be too long: use a width and a precision of at most 10000");
        }
        let text = value.trim();
        let (is_negative, digits) = (text.starts_with('-'), text.trim_start_matches(['-', '+']));
        // A number that overflows would silently become `inf`.
        let number = text.parse::<f64>().ok().map(f64::abs);
        let number = number.filter(|it| it.is_finite() || text.ends_with(char::is_alphabetic));
        let whole = digits.parse::<u128>().ok().filter(|_| number.is_some());
        let has_sign = self.sign.is_some() || self.align == Some('=');
        let needs_number = has_sign || self.is_alternate || self.separator.is_some();
        let (prefix, body) = match (self.kind, whole, number) {
            (Some('s'), ..) if needs_number => {
                return Err("is text in the format s: remove the sign, # or separator");
            }
            (Some('s'), ..) => return Ok(self.text(value)),
            (None, _, None) if !needs_number && !self.has_zeros => return Ok(self.text(value)),
            (Some('b' | 'd' | 'o' | 'x' | 'X') | None, Some(_), _) if self.precision.is_some() => {
                return Err(
                    "is a whole number, which has no precision: end the format with f or g, or with s to cut text",
                );
            }
            (Some('b'), Some(whole), _) => ("0b", format!("{whole:b}")),
            (Some('o'), Some(whole), _) => ("0o", format!("{whole:o}")),
            (Some('x' | 'X'), Some(whole), _) => ("0x", format!("{whole:x}")),
            (Some('d') | None, Some(whole), _) => ("", whole.to_string()),
            (Some('b' | 'd' | 'o' | 'x' | 'X'), None, Some(_)) => {
                return Err("is not a whole number: use a format such as .0f or g");
            }
            (_, _, None) => return Err("is not a number: correct the value, or remove the format"),
            (None, _, Some(_)) if self.precision.is_none() => ("", digits.to_owned()),
            (_, _, Some(number)) => ("", self.float(number)),
        };
        let sign = match (is_negative && (whole != Some(0) || self.is_float()), self.sign) {
            (true, _) => "-",
            (false, Some('+')) => "+",
            _ => "",
        };
        let head = [sign, if self.is_alternate { prefix } else { "" }].concat();
        let case = |text: String| match self.kind {
            Some('A'..='Z') => text.to_uppercase(),
            _ => text,
        };
        let align = self.align.unwrap_or(if self.has_zeros { '=' } else { '>' });
        let zeros = if (align, self.fill()) == ('=', '0') { self.width } else { 0 };
        let body = self.grouped(&body, !prefix.is_empty(), zeros.saturating_sub(head.len()));
        Ok(self.padded(&case(head), &case(body), align))
    }

    fn is_float(&self) -> bool {
        self.kind.is_some_and(|kind| "eEfFgG%".contains(kind))
    }

    fn fill(&self) -> char {
        self.fill.unwrap_or(if self.has_zeros { '0' } else { ' ' })
    }

    fn text(&self, value: &str) -> String {
        let kept: String = value.chars().take(self.precision.unwrap_or(usize::MAX)).collect();
        self.padded("", &kept, self.align.unwrap_or('<'))
    }

    /// Writes a number that is not negative.
    fn float(&self, number: f64) -> String {
        let (kind, precision) =
            (self.kind.map(|it| it.to_ascii_lowercase()), self.precision.unwrap_or(6));
        let (number, unit) = if kind == Some('%') { (number * 100.0, "%") } else { (number, "") };
        if !number.is_finite() {
            return number.to_string().to_lowercase() + unit;
        }
        let fixed = |decimals: usize| (format!("{number:.decimals$}"), None);
        let scientific = |decimals: usize| {
            let text = format!("{number:.decimals$e}");
            let (digits, exponent) = text.split_once('e').unwrap_or_default();
            (digits.to_owned(), exponent.parse::<isize>().ok())
        };
        let (mut digits, exponent) = match kind {
            Some('e') => scientific(precision),
            Some('f' | '%') => fixed(precision),
            _ => {
                let decimals = precision.saturating_sub(1);
                let exponent = scientific(decimals).1.unwrap_or(0);
                // Without a type, a fixed number needs room for one decimal.
                let left = decimals
                    .checked_add_signed(-exponent)
                    .filter(|left| kind.is_some() || *left > 0);
                left.filter(|_| exponent >= -4).map_or_else(|| scientific(decimals), fixed)
            }
        };
        if self.is_alternate && !digits.contains('.') {
            digits.push('.');
        } else if !self.is_alternate && matches!(kind, Some('g') | None) && digits.contains('.') {
            digits.truncate(digits.trim_end_matches('0').trim_end_matches('.').len());
            if kind.is_none() && exponent.is_none() && !digits.contains('.') {
                digits += ".0";
            }
        }
        digits + &exponent.map(|exponent| format!("e{exponent:+03}")).unwrap_or_default() + unit
    }

    /// Separates the groups of digits before the point, and those of the zeros that fill the `width`.
    fn grouped(&self, body: &str, has_radix: bool, width: usize) -> String {
        let end = body.find(|c: char| !has_radix && !c.is_ascii_digit()).unwrap_or(body.len());
        let Some(separator) = self.separator.filter(|_| end > 0) else { return body.into() };
        let (size, width) = (if has_radix { 4 } else { 3 }, width.saturating_sub(body.len() - end));
        let mut reversed = Vec::new();
        for (count, digit) in body[..end].chars().rev().chain(std::iter::repeat('0')).enumerate() {
            if count >= end && reversed.len() >= width {
                break;
            }
            reversed.extend((count > 0 && count % size == 0).then_some(separator));
            reversed.push(digit);
        }
        reversed.into_iter().rev().chain(body[end..].chars()).collect()
    }

    fn padded(&self, head: &str, body: &str, align: char) -> String {
        let missing = self.width.saturating_sub(head.len() + body.chars().count());
        let fill = |count| self.fill().to_string().repeat(count);
        match align {
            '=' => [head, &fill(missing), body].concat(),
            '<' => [head, body, &fill(missing)].concat(),
            '^' => [&fill(missing / 2), head, body, &fill(missing.div_ceil(2))].concat(),
            _ => [&fill(missing), head, body].concat(),
        }
    }
}
