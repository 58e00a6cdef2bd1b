//! The name of an attempt's directory.

use crate::domain::fnv::fnv;
use crate::guardian::protocol::files::hex;

/// Longer ids are hashed.
const MAX_ID_BYTES: usize = 100;

/// Returns `<task id>.<attempt>`.
///
/// An id with other characters than hex digits and hyphens is written as `x` and its bytes in hex. A long id is written
/// as `h` and a hash. Plain ids begin with neither letter.
///
/// Two long ids could have the same hash. Their tasks still never share a directory: it cannot be made again while a
/// guardian lives in it.
pub(crate) fn directory_name(task_id: &str, attempt: i64) -> String {
    let plain = !task_id.is_empty()
        && task_id.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-')
        && task_id.len() <= MAX_ID_BYTES;
    let id = if plain {
        task_id.to_owned()
    } else if task_id.len() <= MAX_ID_BYTES {
        format!("x{}", hex(task_id.as_bytes()))
    } else {
        format!("h{:032x}", fnv(task_id.as_bytes()))
    };
    format!("{id}.{attempt}")
}

/// The task id and the attempt in the name of a directory. Nothing for a hashed id.
pub(crate) fn attempt_in(name: &str) -> Option<(String, i64)> {
    let (id, attempt) = name.split_once('.')?;
    let task_id = match id.strip_prefix('x') {
        Some(digits) => String::from_utf8(bytes_of_hex(digits)?).ok()?,
        None => id.to_owned(),
    };
    let attempt = attempt.parse().ok()?;
    (directory_name(&task_id, attempt) == name).then_some((task_id, attempt))
}

pub(crate) fn from_hex<const N: usize>(text: &str) -> Option<[u8; N]> {
    bytes_of_hex(text)?.try_into().ok()
}

fn bytes_of_hex(text: &str) -> Option<Vec<u8>> {
    let byte = |at| u8::from_str_radix(text.get(at..at + 2)?, 16).ok();
    (0..text.len()).step_by(2).map(byte).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_safe_short_and_different() {
        assert_eq!(directory_name("01ab-CD", 3), "01ab-CD.3");
        assert_eq!(directory_name("../x", 3), "x2e2e2f78.3");
        assert_eq!(directory_name("", 1), "x.1");
        let long = "é/".repeat(500);
        let name = directory_name(&long, i64::MAX);
        assert!(name.starts_with('h') && name.len() < 60, "{name}");
        assert_ne!(name, directory_name(&long[2..], i64::MAX));
        for id in ["01ab-CD", "../x", ""] {
            assert_eq!(attempt_in(&directory_name(id, 3)), Some((id.into(), 3)));
        }
        assert_eq!([name.as_str(), "ab.1.new", "ab"].map(attempt_in), [None, None, None]);
    }

    #[test]
    fn hex_is_decoded_and_bad_hex_is_refused() {
        assert_eq!(from_hex(&hex(&[0, 255, 16])), Some([0, 255, 16]));
        assert_eq!(from_hex::<2>("0g00"), None);
        assert_eq!(from_hex::<2>("é00"), None);
    }
}
