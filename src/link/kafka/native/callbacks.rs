//! The functions that librdkafka calls, and the state that they share with their client.
//!
//! Brokers advertise the addresses of other brokers, and librdkafka connects to these by itself. It resolves each
//! address first, even a numeric one. The resolver here refuses an unlisted address, so no packet leaves for it.

use std::collections::BTreeSet;
use std::ffi::{CStr, c_char, c_int, c_void};

use parking_lot::Mutex;
use rdkafka::bindings::*;

use super::Code;

/// The result of `getaddrinfo` for an unknown name.
const EAI_NONAME: c_int = -2;
/// Maximum number of unlisted brokers that a client remembers.
const UNLISTED_MAX: usize = 1_000;

type Resolver = unsafe extern "C" fn(*const c_char, *const c_char, *const c_void, *mut Addresses, *mut c_void) -> c_int;
type Addresses = *mut c_void;

unsafe extern "C" {
    fn rd_kafka_conf_set_resolve_cb(settings: *mut rd_kafka_conf_t, resolver: Resolver);
    fn getaddrinfo(host: *const c_char, port: *const c_char, hints: *const c_void, found: *mut Addresses) -> c_int;
    fn freeaddrinfo(found: Addresses);
}

/// The state of the callbacks of one client.
pub struct CallbackState {
    /// The hosts and ports that the client may reach.
    pub brokers: BTreeSet<(String, u16)>,
    /// The threads of librdkafka write here, and the client reads.
    pub notes: Mutex<CallbackNotes>,
}

/// What the callbacks have noted.
#[derive(Default)]
pub struct CallbackNotes {
    /// The brokers that Kafka has advertised, and that are not listed.
    pub unlisted: BTreeSet<(String, u16)>,
    /// The last error of a connection.
    pub cause: Option<Code>,
    /// How often all brokers were unreachable.
    pub outages: u64,
    /// The number and the result of each record whose delivery has ended.
    pub reports: Vec<(usize, Code)>,
}

impl CallbackState {
    /// Whether the connection lists a broker. Notes a refusal.
    pub fn permits(&self, host: &CStr, port: u16) -> bool {
        let broker = (host.to_string_lossy().trim_matches(['[', ']']).to_ascii_lowercase(), port);
        let is_listed = self.brokers.contains(&broker);
        let unlisted = &mut self.notes.lock().unlisted;
        if !is_listed && unlisted.len() < UNLISTED_MAX {
            unlisted.insert(broker);
        }
        is_listed
    }

    /// Installs the callbacks. Turns the log off, because its lines contain addresses.
    ///
    /// # Safety
    ///
    /// The settings must be valid, and this value must stay in place until their client is destroyed.
    pub unsafe fn install(&self, settings: *mut rd_kafka_conf_t) {
        // SAFETY: the caller guarantees it.
        unsafe {
            rd_kafka_conf_set_opaque(settings, std::ptr::from_ref(self).cast_mut().cast());
            rd_kafka_conf_set_resolve_cb(settings, resolve);
            rd_kafka_conf_set_error_cb(settings, Some(note_error));
            rd_kafka_conf_set_dr_msg_cb(settings, Some(note_delivery));
            rd_kafka_conf_set_log_cb(settings, None);
        }
    }
}

unsafe extern "C" fn resolve(
    host: *const c_char,
    port: *const c_char,
    hints: *const c_void,
    found: *mut Addresses,
    shared: *mut c_void,
) -> c_int {
    // SAFETY: librdkafka passes the arguments of `getaddrinfo`, or no host and a result to free.
    unsafe {
        if host.is_null() {
            freeaddrinfo(*found);
            return 0;
        }
        let number = CStr::from_ptr(port).to_string_lossy().parse().unwrap_or(0);
        let is_listed = (*shared.cast::<CallbackState>()).permits(CStr::from_ptr(host), number);
        if is_listed { getaddrinfo(host, port, hints, found) } else { EAI_NONAME }
    }
}

unsafe extern "C" fn note_error(_: *mut rd_kafka_t, code: c_int, reason: *const c_char, shared: *mut c_void) {
    // SAFETY: `install` has set the pointer, and the reason is valid during the call.
    let (mut notes, reason) = unsafe { ((*shared.cast::<CallbackState>()).notes.lock(), CStr::from_ptr(reason)) };
    match code_of(code) {
        Code::AllBrokersDown => notes.outages += 1,
        // If a broker answers very fast, librdkafka gives this error the code of a broken connection.
        _ if reason.to_string_lossy().contains("certificate verify failed") => notes.cause = Some(Code::SSL),
        code => notes.cause = Some(code),
    }
}

unsafe extern "C" fn note_delivery(_: *mut rd_kafka_t, message: *const rd_kafka_message_t, shared: *mut c_void) {
    // SAFETY: `install` has set the pointer, and the message is valid during the call.
    unsafe {
        let report = ((*message)._private.addr(), code_at(&raw const (*message).err));
        (*shared.cast::<CallbackState>()).notes.lock().reports.push(report);
    }
}

fn code_of(number: c_int) -> Code {
    rd_kafka_resp_err_t::try_from(number).map_or(Code::Unknown, Code::from)
}

/// Reads a code as a number, because a newer broker can send one that the enum of the bindings lacks.
///
/// # Safety
///
/// The pointer must be valid.
pub unsafe fn code_at(code: *const rd_kafka_resp_err_t) -> Code {
    // SAFETY: the enum has the layout of a `c_int`.
    code_of(unsafe { *code.cast() })
}
