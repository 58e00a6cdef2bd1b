//! TLS with the certificate authorities that the system trusts.

use std::io;
use std::sync::{Arc, OnceLock};

use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::domain::notification::{Failed, HttpTarget};
use crate::off_thread::off_thread;
use crate::process::os::trusted_certificates;

/// The TLS settings. The certificate authorities are read when they are first needed.
#[derive(Debug, Default)]
pub(crate) struct Tls(Arc<OnceLock<Arc<ClientConfig>>>);

impl Tls {
    /// Starts TLS on `stream`, and checks that the server's certificate belongs to the target.
    pub(crate) async fn connect(
        &self,
        target: &HttpTarget,
        stream: TcpStream,
    ) -> Result<TlsStream<TcpStream>, Failed> {
        let failed = |error: &dyn std::fmt::Display| {
            Failed::again(format!("TLS handshake with {} failed: {error}", target.host))
        };
        let config = self.config().await.map_err(|error| failed(&error))?;
        let name = ServerName::try_from(target.host.clone()).map_err(|error| failed(&error))?;
        TlsConnector::from(config).connect(name, stream).await.map_err(|error| failed(&error))
    }

    async fn config(&self) -> io::Result<Arc<ClientConfig>> {
        let cache = Arc::clone(&self.0);
        if let Some(config) = cache.get() {
            return Ok(Arc::clone(config));
        }
        let read = move || {
            let config = Arc::new(read_config()?);
            Ok(Arc::clone(cache.get_or_init(|| config)))
        };
        off_thread(read).await.flatten()
    }
}

fn read_config() -> io::Result<ClientConfig> {
    let mut roots = RootCertStore::empty();
    // Ignore unreadable certificates as long as others are readable.
    roots.add_parsable_certificates(trusted_certificates().into_iter().map(Into::into));
    if roots.is_empty() {
        return Err(io::Error::other(
            "no CA certificates found: install ca-certificates, or name a file in SSL_CERT_FILE",
        ));
    }
    #[expect(deprecated, reason = "aws-lc-rs, which replaces it, is a much larger C library")]
    let provider = ring::default_provider();
    let builder = ClientConfig::builder_with_provider(Arc::new(provider))
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?;
    Ok(builder.with_root_certificates(roots).with_no_client_auth())
}
