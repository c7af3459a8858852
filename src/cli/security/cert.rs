//! The subcommands of `trivet cert`: ca, node, client, show. They need no cluster.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Subcommand;
use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    PublicKeyData,
};
use rustls::RootCertStore;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use trivet_base::access::check_name;
use trivet_base::runtime::{Clock, random_u64};
use trivet_wire::pem::{CA_FILE, CERTIFICATE_FILE, KEY_FILE, certificates, flaw, provider};
use x509_parser::prelude::{GeneralName, X509Certificate, parse_x509_certificate};

use super::{list, report};
use crate::common::exit::{Ended, Stop};
use crate::common::files;
use crate::common::files::{PRIVATE, PUBLIC};
use crate::common::global::Global;
use crate::common::identity::Identity;
use crate::common::{text, time};

const CA_KEY_FILE: &str = "ca.key";
/// A certificate is valid from this long before it was issued, for machines whose clocks lag.
const BACKDATED: Duration = Duration::from_secs(3_600);
/// The longest lifetime: a hundred years.
const LIFETIME_MAX: Duration = Duration::from_secs(100 * 366 * 24 * 3_600);

/// Creates an authority and certificates for nodes and clients.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Creates an authority: ca.crt and ca.key. Keep ca.key offline, and use one authority for each cluster.
    #[command(after_help = "Example:\n  trivet cert ca --out ca")]
    Ca {
        /// Directory for the files
        #[arg(long, value_name = "DIRECTORY")]
        out: PathBuf,
        /// Lifetime
        #[arg(long, value_name = "DURATION", default_value = "3650d", value_parser = parse_lifetime)]
        expires: Duration,
    },
    /// Issues the certificate of a node, with the authority of --ca. Its holder has all rights.
    ///
    /// To renew it, add --force: a running node uses the new files within ten seconds.
    #[command(after_help = "Example:\n  trivet cert node --ca ca --host n1.example --out tls")]
    Node {
        /// Host names and IP addresses for browsers and other programs; localhost is always included
        #[arg(long, value_name = "NAME", value_delimiter = ',', num_args = 1.., value_parser = parse_host)]
        host: Vec<String>,
        #[command(flatten)]
        issue: Issue,
    },
    /// Issues the certificate of a user, with the authority of --ca. `trivet user create` gives the user its roles.
    #[command(after_help = "Example:\n  trivet cert client checkout --ca ca --out checkout")]
    Client {
        /// Name of the user
        name: String,
        #[command(flatten)]
        issue: Issue,
    },
    /// Shows the names and the expiry of certificates.
    #[command(after_help = "Example:\n  trivet cert show tls")]
    Show {
        /// A file with certificates, or a directory with tls.crt and ca.crt
        path: PathBuf,
    },
}

#[derive(Clone, Debug, clap::Args)]
pub struct Issue {
    /// Directory for ca.crt, tls.crt and tls.key
    #[arg(long, value_name = "DIRECTORY")]
    out: PathBuf,
    /// Lifetime; at most that of the authority
    #[arg(long, value_name = "DURATION", default_value = "365d", value_parser = parse_lifetime)]
    expires: Duration,
    /// Replace existing files
    #[arg(long)]
    force: bool,
}

fn parse_lifetime(text: &str) -> Result<Duration, String> {
    let lifetime = time::parse_duration(text)?;
    (Duration::from_secs(1)..=LIFETIME_MAX)
        .contains(&lifetime)
        .then_some(lifetime)
        .ok_or_else(|| "give 1s to 36500d".into())
}

fn parse_host(text: &str) -> Result<String, String> {
    let name = ServerName::try_from(text.strip_prefix("*.").unwrap_or(text));
    name.map(|_| text.to_owned()).map_err(|_| "give a host name or an IP address, without a port".into())
}

impl From<rcgen::Error> for Stop {
    fn from(error: rcgen::Error) -> Stop {
        Stop::error(format!("the certificate cannot be created: {error}"))
    }
}

/// Runs a `cert` subcommand.
pub fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Ca { out, expires } => {
            refuse_existing(&out, [CA_FILE, CA_KEY_FILE], "choose another directory")?;
            // The number tells two authorities apart while one replaces the other.
            let mut params = parameters(&format!("Trivet authority {:08x}", random_u64() as u32), Vec::new(), expires)?;
            params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
            params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];

            let key = new_key()?;
            files::write(&out.join(CA_KEY_FILE), &key.serialize_pem(), PRIVATE)?;
            files::write(&out.join(CA_FILE), &params.self_signed(&key)?.pem(), PUBLIC)?;
            let until = shown(params.not_after.unix_timestamp());
            report(global, &format!("wrote {CA_FILE} and {CA_KEY_FILE} to {}, valid until {until}", out.display()))
        }
        Verb::Node { mut host, issue } => {
            host.extend([&Identity::node_name(), "localhost", "127.0.0.1", "::1"].map(String::from));
            host.sort();
            host.dedup();
            let mut params = parameters("Trivet node", host, issue.expires)?;
            params.extended_key_usages = vec![ServerAuth, ClientAuth];
            issue.sign(params, global)
        }
        Verb::Client { name, issue } => {
            check_name(&name).map_err(|error| Stop::usage(error.message))?;
            let mut params = parameters(&name, Vec::new(), issue.expires)?;
            params.extended_key_usages = vec![ClientAuth];
            issue.sign(params, global)
        }
        Verb::Show { path } => show(&path, global),
    }
}

/// Creates a key on the curve P-256. With P-384, the default of rcgen, the handshakes of the clients that reconnect after
/// a restart can take most of a node's processor time.
fn new_key() -> Ended<KeyPair> {
    Ok(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?)
}

fn parameters(common_name: &str, hosts: Vec<String>, lifetime: Duration) -> Ended<CertificateParams> {
    let now = rcgen::date_time_ymd(1970, 1, 1) + Duration::from_millis(Clock::system().wall_ms());
    let mut params = CertificateParams::new(hosts)?;
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);
    params.not_before = now - BACKDATED;
    params.not_after = now + lifetime;
    Ok(params)
}

impl Issue {
    fn sign(&self, mut params: CertificateParams, global: &Global) -> Ended {
        let ca = global
            .identity
            .ca_file()
            .ok_or_else(|| Stop::usage("give --ca with the directory from `trivet cert ca`"))?;
        if !self.force {
            refuse_existing(&self.out, [CERTIFICATE_FILE, KEY_FILE], "add --force to replace it")?;
        }

        let key_file = ca.with_file_name(CA_KEY_FILE);
        let ca_key = KeyPair::from_pem(&files::read(&key_file)?)
            .map_err(|_| Stop::error(format!("{} holds no unencrypted private key in PKCS #8", key_file.display())))?;
        // While one authority replaces another, the file has both.
        let has_key = |der: &CertificateDer<'_>| {
            parsed(der).is_ok_and(|parsed| *parsed.public_key().subject_public_key.data == *ca_key.der_bytes())
        };
        let authority = certificates(&ca)?.into_iter().find(has_key);
        let authority =
            authority.ok_or_else(|| Stop::error(format!("{CA_KEY_FILE} does not belong to {}", ca.display())))?;

        // A certificate must not outlive its authority.
        params.not_after = params.not_after.min(parsed(&authority)?.validity().not_after.to_datetime());
        if params.not_after < params.not_before + BACKDATED {
            return Err(Stop::error(format!("{} has expired: create a new authority", ca.display())));
        }

        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.use_authority_key_identifier_extension = true;
        let key = new_key()?;
        let certificate = params.signed_by(&key, &Issuer::from_ca_cert_der(&authority, ca_key)?)?;

        // Verify before any file is replaced, because a running node loads the new files by itself.
        verify(certificate.der(), &authority, (params.not_before + BACKDATED).unix_timestamp())?;
        files::write(&self.out.join(CA_FILE), &(files::read(&ca)? + "\n"), PUBLIC)?;
        files::write(&self.out.join(KEY_FILE), &key.serialize_pem(), PRIVATE)?;
        files::write(&self.out.join(CERTIFICATE_FILE), &certificate.pem(), PUBLIC)?;

        let out = self.out.display();
        let until = shown(params.not_after.unix_timestamp());
        report(global, &format!("wrote {CA_FILE}, {CERTIFICATE_FILE} and {KEY_FILE} to {out}, valid until {until}"))
    }
}

/// Checks that nodes will accept a new certificate at the time of its issue.
fn verify(certificate: &CertificateDer<'_>, authority: &CertificateDer<'static>, issued_seconds: i64) -> Ended<()> {
    let refusal = |why: &str| Stop::error(format!("nothing was written, because {why}"));
    // rcgen keeps only one value of each type when it copies the name.
    if parsed(certificate)?.issuer().as_raw() != parsed(authority)?.subject().as_raw() {
        return Err(refusal(
            "this command cannot copy the name of this authority, which repeats a part such as DC or OU: \
             issue the certificate with the authority's own tools, or create an authority with `trivet cert ca`",
        ));
    }

    let flawed = |error: rustls::Error| refusal(&format!("the new certificate {}", flaw(&error)));
    let mut roots = RootCertStore::empty();
    roots.add(authority.clone()).map_err(flawed)?;
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider()).build();
    let issued = UnixTime::since_unix_epoch(Duration::from_secs(u64::try_from(issued_seconds).unwrap_or(0)));
    verifier.expect("there is an authority").verify_client_cert(certificate, &[], issued).map(drop).map_err(flawed)
}

fn refuse_existing(directory: &Path, names: [&str; 2], remedy: &str) -> Ended<()> {
    match names.into_iter().map(|name| directory.join(name)).find(|file| file.exists()) {
        Some(file) => Err(Stop::error(format!("{} exists: {remedy}", file.display()))),
        None => Ok(()),
    }
}

fn show(path: &Path, global: &Global) -> Ended {
    let inside: Vec<_> =
        [CERTIFICATE_FILE, CA_FILE].iter().map(|name| path.join(name)).filter(|file| file.exists()).collect();

    let mut rows = Vec::new();
    for file in if inside.is_empty() { vec![path.to_owned()] } else { inside } {
        for der in certificates(&file)? {
            let certificate = parsed(&der)?;
            let names = certificate.subject_alternative_name().ok().flatten();
            rows.push([
                file.display().to_string().into(),
                text::show(certificate.subject().to_string().as_bytes()).into(),
                shown(certificate.validity().not_after.timestamp()).into(),
                names.iter().flat_map(|names| &names.value.general_names).filter_map(host).collect(),
            ]);
        }
    }
    list(global, ["file", "subject", "expires", "hosts"], rows.into_iter())
}

fn host(name: &GeneralName<'_>) -> Option<String> {
    match *name {
        GeneralName::DNSName(name) => Some(text::show(name.as_bytes())),
        GeneralName::IPAddress(&[a, b, c, d]) => Some(IpAddr::from([a, b, c, d]).to_string()),
        GeneralName::IPAddress(bytes) => Some(IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?).to_string()),
        _ => None,
    }
}

fn parsed<'a>(der: &'a CertificateDer<'_>) -> Ended<X509Certificate<'a>> {
    let unreadable = |error| Stop::error(format!("a certificate cannot be read: {error}"));
    parse_x509_certificate(der).map(|(_, parsed)| parsed).map_err(unreadable)
}

fn shown(seconds: i64) -> String {
    time::show_time_ms(u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000))
}
