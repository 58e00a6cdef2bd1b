//! Signs notifications as the Standard Webhooks specification says: HMAC-SHA256 of id, time and body.

use std::fmt;

use base64::engine::general_purpose::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine, alphabet};
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use thiserror::Error;

/// The prefix of a key that is written in base64.
const PREFIX: &str = "whsec_";
/// A shorter key could be guessed.
const SHORTEST: usize = 16;
/// Decodes keys as the Standard Webhooks libraries do: with or without padding.
const LENIENT: GeneralPurpose = GeneralPurpose::new(
    &alphabet::STANDARD,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// A secret key that sender and receiver share.
#[derive(Clone, PartialEq, Eq)]
pub struct SigningKey {
    key: Vec<u8>,
    /// The decoded form of a key that is base64 without the prefix.
    decoded: Option<Vec<u8>>,
}

/// Why a signing key is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
pub enum KeyRefusal {
    /// The part after `whsec_` is not base64.
    #[error("the part after whsec_ is not valid base64: copy the whole key")]
    NotBase64,
    /// The key is too short.
    #[error("the key has fewer than 16 bytes: create one with `openssl rand -base64 32`")]
    TooShort,
}

impl SigningKey {
    /// Reads a key. After `whsec_` it is base64, any other text is used as it is. White space around the key is
    /// ignored.
    ///
    /// The Standard Webhooks libraries also decode a key without the prefix. So a key that is valid base64 signs twice: as
    /// text, and decoded.
    ///
    /// # Errors
    /// The key is too short or not valid base64.
    pub fn parse(text: &[u8]) -> Result<SigningKey, KeyRefusal> {
        let text = text.trim_ascii();
        let (key, decoded) = match text.strip_prefix(PREFIX.as_bytes()) {
            Some(encoded) => (decode(encoded).ok_or(KeyRefusal::NotBase64)?, None),
            None => (text.to_vec(), decode(text)),
        };
        if key.len() < SHORTEST {
            Err(KeyRefusal::TooShort)
        } else {
            Ok(SigningKey { key, decoded })
        }
    }

    /// Returns the value of the header `webhook-signature`: one signature, or two with a space between them. `timestamp`
    /// is the time of sending, in Unix seconds.
    ///
    /// ```
    /// use leasehold::types::SigningKey;
    /// let key = SigningKey::parse(b"whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").unwrap();
    /// assert_eq!(
    ///     key.sign("msg_p5jXN8AQM9LWM0D4loKWxJek", 1614265330, br#"{"test": 2432232314}"#),
    ///     "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
    /// );
    /// ```
    pub fn sign(&self, id: &str, timestamp: i64, body: &[u8]) -> String {
        let sign = |key: &Vec<u8>| {
            // This never fails: HMAC accepts keys of any length.
            let mut mac = Hmac::<Sha256>::new_from_slice(key).ok()?;
            mac.update(format!("{id}.{timestamp}.").as_bytes());
            mac.update(body);
            Some(format!("v1,{}", STANDARD.encode(mac.finalize().into_bytes())))
        };
        [&self.key].into_iter().chain(&self.decoded).filter_map(sign).collect::<Vec<_>>().join(" ")
    }
}

/// Decodes base64 that may have line breaks, as `openssl rand` writes them in long keys.
fn decode(text: &[u8]) -> Option<Vec<u8>> {
    let line: Vec<u8> = text.iter().copied().filter(|byte| !b"\r\n".contains(byte)).collect();
    LENIENT.decode(line).ok()
}

impl fmt::Debug for SigningKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SigningKey(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hmac_is_the_one_of_rfc_4231() {
        // Test case 6.
        let mut mac = Hmac::<Sha256>::new_from_slice(&[0xaa; 131]).unwrap();
        mac.update(b"Test Using Larger Than Block-Size Key - Hash Key First");
        let sum: String =
            mac.finalize().into_bytes().iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(sum, "60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54");
    }

    #[test]
    fn the_signature_covers_id_time_body_and_key() {
        let key = SigningKey::parse(b"0123456789abcdef\n").unwrap();
        let signed = key.sign("e", 1, b"{}");
        let other = SigningKey::parse(b"0123456789abcdeg").unwrap();
        for another in [
            key.sign("f", 1, b"{}"),
            key.sign("e", 2, b"{}"),
            key.sign("e", 1, b"[]"),
            other.sign("e", 1, b"{}"),
        ] {
            assert_ne!(signed, another);
        }
        assert_eq!(key, SigningKey::parse(b" 0123456789abcdef ").unwrap());
    }

    #[test]
    fn a_base64_key_without_the_prefix_signs_as_text_and_decoded() {
        let sign = |key: &str| SigningKey::parse(key.as_bytes()).unwrap().sign("e", 1, b"{}");
        let padded = STANDARD.encode([7; 64]);
        let wrapped = format!("{}\n{}", &padded[..64], &padded[64..]);
        for key in [padded.as_str(), padded.trim_end_matches('='), &wrapped] {
            let as_text = sign(&format!("whsec_{}", STANDARD.encode(key)));
            assert_eq!(sign(key), format!("{as_text} {}", sign(&format!("whsec_{padded}"))));
        }
        assert!(!sign("this is no base64 text!").contains(' '));
    }

    #[test]
    fn invalid_keys_are_refused_and_keys_are_hidden() {
        assert_eq!(SigningKey::parse(b"short"), Err(KeyRefusal::TooShort));
        assert_eq!(SigningKey::parse(b"whsec_"), Err(KeyRefusal::TooShort));
        assert_eq!(SigningKey::parse(b"whsec_***"), Err(KeyRefusal::NotBase64));
        let key = SigningKey::parse(b"0123456789abcdef").unwrap();
        assert!(!format!("{key:?}").contains("0123"));
    }
}
