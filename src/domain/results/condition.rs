//! A condition on a row of a batch, such as `lr=0.5` or `acc<0.6`.

use std::cmp::Ordering;
use std::collections::HashSet;
use std::fmt;
use std::str::FromStr;

use super::number_in;
use crate::domain::text::by_value::canonical;

/// The names that a condition knows besides parameters and results, unless the batch has one of those with this name.
pub(crate) const CODE: &str = "code";
pub(crate) const CAUSE: &str = "cause";

const SIGNS: [char; 4] = ['<', '>', '=', '!'];

/// Longer signs come first, so that `<=` is not read as `<`.
const OPERATORS: [(&str, Operator); 7] = [
    ("<=", Operator::Order(&[Ordering::Less, Ordering::Equal])),
    (">=", Operator::Order(&[Ordering::Greater, Ordering::Equal])),
    ("!=", Operator::Differs),
    ("==", Operator::Equals),
    ("=", Operator::Equals),
    ("<", Operator::Order(&[Ordering::Less])),
    (">", Operator::Order(&[Ordering::Greater])),
];

/// A condition on a parameter, a result, the code or the cause of a failure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Condition {
    name: String,
    operator: Operator,
    value: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Operator {
    Equals,
    Differs,
    /// How a row's number may compare with the given one.
    Order(&'static [Ordering]),
}

impl FromStr for Condition {
    type Err = String;

    fn from_str(text: &str) -> Result<Condition, String> {
        // Without quotes, a shell takes `<0.6` for a redirection and passes on only the name.
        let advice = "give a condition such as lr=0.5, and put quotes around one such as 'acc<0.6'";
        let (name, rest) = text.split_at(text.find(SIGNS).ok_or(advice)?);
        let split = |(sign, operator): &(&str, _)| Some((*operator, rest.strip_prefix(sign)?));
        let (operator, value) = OPERATORS.iter().find_map(split).ok_or(advice)?;
        if name.trim().is_empty() || value.starts_with(['<', '>']) {
            return Err(advice.into());
        }
        if matches!(operator, Operator::Order(_)) && number_in(value).is_none() {
            return Err("< and > take one number; for several conditions, repeat --where".into());
        }
        Ok(Condition { name: name.trim().into(), operator, value: value.trim().into() })
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = OPERATORS.iter().rfind(|(_, it)| *it == self.operator).map_or("", |it| it.0);
        write!(f, "{}{sign}{}", self.name, self.value)
    }
}

impl Condition {
    /// The parameter or the result that it is about.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The values after `=` or `!=`. Commas separate them.
    pub(crate) fn values(&self) -> impl Iterator<Item = &str> {
        self.value.split(',').map(str::trim)
    }

    /// Refuses `lr=0.1,seed=1`, and `acc<92%` on fractions, which would both select the wrong rows. `column` has the values of all rows.
    pub(crate) fn check(&self, column: &HashSet<&str>) -> Result<(), &'static str> {
        let is_second_condition = |value: &str| value.contains(SIGNS) && !column.contains(value);
        if !column.contains(&*self.value) && self.values().any(is_second_condition) {
            return Err("no row has such a value; for several conditions, repeat --where");
        }
        let is_fraction = |value: &&str| number_in(value).is_some() && !value.ends_with('%');
        if self.value.ends_with('%') && column.iter().any(is_fraction) {
            return Err("the rows have no percent sign, so give a plain number, such as 0.92");
        }
        Ok(())
    }

    /// Whether it is a `!=` with a value that `column` lacks in any notation.
    pub(crate) fn excludes_unknown_value(&self, column: &HashSet<&str>) -> bool {
        if self.operator != Operator::Differs || column.contains(&*self.value) {
            return false;
        }
        let known: HashSet<String> = column.iter().copied().map(comparable).collect();
        self.values().any(|value| !known.contains(&comparable(value)))
    }

    /// Returns the test for the value of a row.
    ///
    /// `is_written` tells whether some row has exactly this text. Then only that text is equal, since `3.1` and `3.10` can
    /// differ. Otherwise `0.001` equals `1e-3`.
    pub(crate) fn test(&self, is_written: impl Fn(&str) -> bool) -> impl Fn(&str) -> bool {
        let values =
            if is_written(&self.value) { vec![&*self.value] } else { self.values().collect() };
        let (exact, loose): (Vec<&str>, Vec<&str>) =
            values.into_iter().partition(|it| is_written(it));
        let loose = Vec::from_iter(loose.into_iter().map(comparable));
        let bound = number_in(&self.value);
        move |text| {
            let is_equal = || exact.contains(&text) || loose.contains(&comparable(text));
            match self.operator {
                Operator::Equals => is_equal(),
                Operator::Differs => !is_equal(),
                Operator::Order(wanted) => {
                    let order = number_in(text).and_then(|number| number.partial_cmp(&bound?));
                    order.is_some_and(|order| wanted.contains(&order))
                }
            }
        }
    }
}

/// Also gives `nan` and `NaN`, or `inf` and `Infinity`, one form.
fn comparable(text: &str) -> String {
    match text.parse::<f64>() {
        Ok(number) if !text.contains(|c: char| c.is_ascii_digit()) => number.to_string(),
        _ => canonical(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selected<'a>(condition: &str, column: &[&'a str]) -> Vec<&'a str> {
        let condition: Condition = condition.parse().unwrap();
        let test = condition.test(|text| column.contains(&text));
        column.iter().copied().filter(|value| test(value)).collect()
    }

    #[test]
    fn a_condition_compares_values_unless_a_row_has_its_text() {
        let column = ["1e-3", "0.5", "3.1", "3.10", "NaN", "a,b", "True"];
        for (condition, expected) in [
            ("x=0.001", &["1e-3"][..]),
            ("x == 3.1", &["3.1"]),
            ("x=0.50,true", &["0.5", "True"]),
            ("x=a,b", &["a,b"]),
            ("x=nan", &["NaN"]),
            ("x<0.5", &["1e-3"]),
            ("x>=0.5", &["0.5", "3.1", "3.10"]),
            ("x!=0.5,3.1,nan", &["1e-3", "3.10", "a,b", "True"]),
        ] {
            assert_eq!(selected(condition, &column), expected, "{condition}");
        }
    }

    #[test]
    fn a_condition_that_would_be_misread_is_refused() {
        for (condition, column, is_accepted) in [
            ("lr=0.1,seed=1", &["0.1"][..], false),
            ("lr=0.1 and seed=1", &["0.1"], false),
            ("lr!=0.1,seed>1", &["0.1"], false),
            ("opts=a=1,b=2", &["a=1,b=2"], true),
            ("opts=a=1,b=2", &["a=1", "b=2"], true),
            ("acc<92%", &["0.94"], false),
            ("acc<92%", &["94%", "NaN"], true),
        ] {
            let checked = condition.parse::<Condition>().unwrap();
            let checked = checked.check(&column.iter().copied().collect());
            assert_eq!(checked.is_ok(), is_accepted, "{condition}");
        }
    }

    #[test]
    fn a_doubtful_condition_is_refused() {
        for text in ["acc", "=1", "acc<", "acc<low", "acc=>1", "acc<>1", "a!b", "a<1,b>2"] {
            assert!(text.parse::<Condition>().is_err(), "{text}");
        }
    }
}
