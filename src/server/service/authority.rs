//! Accepts clients that send several addresses as one authority.
//!
//! A gRPC target may list several addresses (`ipv4:10.0.0.1:7401,10.0.0.2:7401`), over which the client balances its
//! calls. Some libraries, among them those based on gRPC's C core, then send the whole list as `:authority`. Such a
//! list is not a valid authority by RFC 3986, so the HTTP/2 library resets the stream with PROTOCOL_ERROR. Trivet does
//! not use the authority. So [`AuthorityRewriter`] can change the received bytes to make the list valid: from the first comma
//! on, it replaces each delimiter with a character that is allowed in a host name.
//!
//! Header blocks are compressed (HPACK, RFC 7541) with a table that both sides build from the headers that were sent. A
//! replacement has the same length as the original, both as plain text and in Huffman code. So all lengths in the
//! frames stay correct, and the tables of client and server have the same size.
//!
//! Only HEADERS frames are examined. They are buffered until they are complete. A frame longer than
//! [`HEADERS_BYTES_MAX`] passes unchanged.

use std::io;
use std::ops::Range;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Longest HEADERS frame that is examined, in bytes: the largest frame that HTTP/2 allows by default.
const HEADERS_BYTES_MAX: usize = 16 << 10;
/// Length of the connection preface, which comes before the first frame.
const PREFACE_BYTES: usize = 24;
/// Length of a frame's header: length, type, flags and stream.
const FRAME_HEAD_BYTES: usize = 9;
const HEADERS: u8 = 1;
const PADDED: u8 = 0x8;
const PRIORITY: u8 = 0x20;

const AUTHORITY: &[u8] = b":authority";
/// Index of `:authority` in HPACK's static table.
const AUTHORITY_INDEX: usize = 1;

/// A delimiter and its replacement, as characters and as Huffman codes of `bits` bits.
struct Swap {
    plain: (u8, u8),
    bits: u32,
    code: (u32, u32),
}

const COMMA: Swap = Swap { plain: (b',', b'X'), bits: 8, code: (0xfa, 0xfc) };
const SWAPS: [Swap; 4] = [
    COMMA,
    Swap { plain: (b':', b'B'), bits: 7, code: (0x5c, 0x5d) },
    Swap { plain: (b'[', b'~'), bits: 13, code: (0x1ffb, 0x1ffd) },
    Swap { plain: (b']', b'~'), bits: 13, code: (0x1ffc, 0x1ffd) },
];
/// The Huffman codes of up to 13 bits: length, first and last code. Longer codes stand for characters that no address
/// contains.
const CODES: [(u32, u32, u32); 8] = [
    (5, 0x0, 0x9),
    (6, 0x14, 0x2d),
    (7, 0x5c, 0x7b),
    (8, 0xf8, 0xfd),
    (10, 0x3f8, 0x3fc),
    (11, 0x7fa, 0x7fc),
    (12, 0xffa, 0xffb),
    (13, 0x1ff8, 0x1ffd),
];

/// Wraps the stream from an HTTP/2 client and replaces lists of addresses with valid authorities.
#[derive(Debug)]
pub struct AuthorityRewriter<S> {
    stream: S,
    /// Number of bytes that pass without being examined: the rest of the preface, or of a frame that needs no change.
    passing: usize,
    /// A frame that is being buffered, or that the reader is receiving. Empty if there is none.
    held: Vec<u8>,
    /// Number of bytes of `held` that the reader has received. `None` while the frame is incomplete.
    given: Option<usize>,
}

impl<S> AuthorityRewriter<S> {
    /// Wraps a stream, which must start with the client's first byte.
    pub fn new(stream: S) -> AuthorityRewriter<S> {
        AuthorityRewriter { stream, passing: PREFACE_BYTES, held: Vec::new(), given: None }
    }

    /// The wrapped stream.
    pub fn stream(&self) -> &S {
        &self.stream
    }

    /// Examines received bytes. Returns how many of them the reader gets now. The rest is buffered.
    fn rewrite_frames(&mut self, bytes: &mut [u8]) -> usize {
        let mut at = 0;
        while at < bytes.len() {
            if self.passing > 0 {
                let passing = self.passing.min(bytes.len() - at);
                self.passing -= passing;
                at += passing;
                continue;
            }

            match frame_state(&bytes[at..]) {
                FrameState::Complete(length) => {
                    rewrite_authority(&mut bytes[at..at + length]);
                    at += length;
                }
                FrameState::Unexamined(length) => self.passing = length,
                FrameState::Missing(_) => {
                    self.held.extend_from_slice(&bytes[at..]);
                    return at;
                }
            }
        }
        at
    }
}

/// Whether a received frame is complete.
enum FrameState {
    /// The frame is a complete HEADERS frame of this length.
    Complete(usize),
    /// The frame has this length and passes unchanged, because it is not a HEADERS frame or is too long.
    Unexamined(usize),
    /// At least this many bytes of the frame are missing.
    Missing(usize),
}

fn frame_state(frame: &[u8]) -> FrameState {
    let Some(&[high, middle, low, kind, ..]) = frame.first_chunk::<FRAME_HEAD_BYTES>() else {
        return FrameState::Missing(FRAME_HEAD_BYTES - frame.len());
    };

    let length = FRAME_HEAD_BYTES + u32::from_be_bytes([0, high, middle, low]) as usize;
    if kind != HEADERS || length > FRAME_HEAD_BYTES + HEADERS_BYTES_MAX {
        FrameState::Unexamined(length)
    } else if frame.len() < length {
        FrameState::Missing(length - frame.len())
    } else {
        FrameState::Complete(length)
    }
}

/// Makes the authority in a HEADERS frame valid. A malformed frame stays as it is, and the HTTP/2 library refuses it.
fn rewrite_authority(frame: &mut [u8]) {
    let flags = frame[4];
    let padding = usize::from(flags & PADDED != 0);
    let before = FRAME_HEAD_BYTES + padding + if flags & PRIORITY != 0 { 5 } else { 0 };
    let Some(block) = frame.get_mut(before..) else { return };

    if let Some((value, huffman)) = authority(block) {
        let value = &mut block[value];
        if huffman { swap_codes(value) } else { swap_characters(value) }
    }
}

/// The position of the value of `:authority` in a header block, and whether the value is in Huffman code. `None` if the
/// block does not contain the value, for example because it refers to the value of an earlier block.
fn authority(block: &[u8]) -> Option<(Range<usize>, bool)> {
    let mut at = 0;
    while at < block.len() {
        // The first bits select the form: an indexed field, a literal that enters the table, a new size of the table,
        // or another literal.
        let (prefix, literal) = match block[at] {
            0x80.. => (7, false),
            0x40.. => (6, true),
            0x20.. => (5, false),
            _ => (4, true),
        };
        let index = number(block, &mut at, prefix)?;
        if !literal {
            continue;
        }

        let named = match index {
            0 => {
                let (name, huffman) = string(block, &mut at)?;
                !huffman && &block[name] == AUTHORITY
            }
            index => index == AUTHORITY_INDEX,
        };
        let value = string(block, &mut at)?;
        if named {
            return Some(value);
        }
    }
    None
}

/// Decodes a number whose first byte has `prefix` bits for it (RFC 7541, section 5.1).
fn number(block: &[u8], at: &mut usize, prefix: u32) -> Option<usize> {
    let full = (1 << prefix) - 1;
    let mut number = usize::from(*block.get(*at)?) & full;
    *at += 1;
    if number < full {
        return Some(number);
    }

    for shift in [0, 7, 14] {
        let byte = usize::from(*block.get(*at)?);
        *at += 1;
        number += (byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(number);
        }
    }
    None
}

fn string(block: &[u8], at: &mut usize) -> Option<(Range<usize>, bool)> {
    let huffman = block.get(*at)? & 0x80 != 0;
    let length = number(block, at, 7)?;
    let range = *at..at.checked_add(length)?;
    *at = range.end;
    (range.end <= block.len()).then_some((range, huffman))
}

fn swap_characters(value: &mut [u8]) {
    let list = value.iter().position(|&byte| byte == COMMA.plain.0).unwrap_or(value.len());
    for byte in &mut value[list..] {
        if let Some(swap) = SWAPS.iter().find(|swap| swap.plain.0 == *byte) {
            *byte = swap.plain.1;
        }
    }
}

fn swap_codes(value: &mut [u8]) {
    let mut at = 0;
    let mut in_list = false;
    while let Some((bits, code)) = code_at(value, at) {
        let swap = SWAPS.iter().find(|swap| (swap.bits, swap.code.0) == (bits, code));
        in_list |= swap.is_some_and(|swap| swap.code == COMMA.code);
        if let Some(swap) = swap.filter(|_| in_list) {
            for bit in 0..bits {
                let place = at + bit as usize;
                let mask = 0x80 >> (place % 8);
                let set = swap.code.1 >> (bits - 1 - bit) & 1 != 0;
                value[place / 8] = if set { value[place / 8] | mask } else { value[place / 8] & !mask };
            }
        }
        at += bits as usize;
    }
}

/// The Huffman code that starts at this bit: its length and the code. `None` at the end, and for codes of more than 13
/// bits.
fn code_at(value: &[u8], at: usize) -> Option<(u32, u32)> {
    let mut code = 0;
    for bits in 1..=13 {
        let place = at + bits as usize - 1;
        code = code << 1 | u32::from(value.get(place / 8)? >> (7 - place % 8) & 1);
        if CODES.iter().any(|&(length, first, last)| length == bits && (first..=last).contains(&code)) {
            return Some((bits, code));
        }
    }
    None
}

impl<S: AsyncRead + Unpin> AsyncRead for AuthorityRewriter<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = &mut *self;
        loop {
            // A buffered frame goes to the reader before any later bytes.
            if let Some(given) = this.given {
                let rest = &this.held[given..];
                let now = rest.len().min(buffer.remaining());
                buffer.put_slice(&rest[..now]);
                this.given = Some(given + now).filter(|&given| given < this.held.len());
                if this.given.is_none() {
                    this.held.clear();
                }
                return Poll::Ready(Ok(()));
            }

            // Usually nothing is buffered, and the bytes are corrected in the reader's own buffer.
            if this.held.is_empty() {
                let before = buffer.filled().len();
                ready!(Pin::new(&mut this.stream).poll_read(cx, buffer))?;
                let received = buffer.filled().len() - before;
                let kept = this.rewrite_frames(&mut buffer.filled_mut()[before..]);
                buffer.set_filled(before + kept);
                if kept > 0 || received == 0 {
                    return Poll::Ready(Ok(()));
                }
                continue;
            }

            // A frame is incomplete. Read only its missing bytes, so that the buffer never holds a part of the next
            // one.
            assert!(
                this.passing == 0 && this.held.len() <= FRAME_HEAD_BYTES + HEADERS_BYTES_MAX,
                "{} bytes of a frame are buffered while {} bytes must pass unchanged",
                this.held.len(),
                this.passing
            );
            match frame_state(&this.held) {
                FrameState::Missing(count) => {
                    let had = this.held.len();
                    this.held.resize(had + count, 0);
                    let mut rest = ReadBuf::new(&mut this.held[had..]);
                    let polled = Pin::new(&mut this.stream).poll_read(cx, &mut rest);
                    let received = rest.filled().len();
                    this.held.truncate(had + received);
                    ready!(polled)?;
                    if received == 0 {
                        // The client has closed the connection in the middle of a frame. Pass on what has arrived.
                        this.given = Some(0);
                    }
                }
                FrameState::Unexamined(length) => {
                    this.passing = length - this.held.len();
                    this.given = Some(0);
                }
                FrameState::Complete(_) => {
                    rewrite_authority(&mut this.held);
                    this.given = Some(0);
                }
            }
        }
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for AuthorityRewriter<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tonic::codegen::http::uri::Authority;
    use trivet_base::runtime;

    use super::*;

    const LIST: &[u8] = b"127.0.0.1:7401,[::1]:7402";
    const READABLE: &[u8] = b"127.0.0.1:7401X~BB1~B7402";
    /// `LIST` in Huffman code.
    const LIST_CODED: [u8; 20] = [
        0x08, 0x9d, 0x5c, 0x0b, 0x81, 0x70, 0xdc, 0x75, 0xa0, 0x07, 0xeb, 0xff, 0x77, 0x2e, 0x07, 0xff, 0x97, 0x1d,
        0x68, 0x02,
    ];
    const READABLE_CODED: [u8; 20] = [
        0x08, 0x9d, 0x5c, 0x0b, 0x81, 0x70, 0xdc, 0x75, 0xa0, 0x07, 0xf3, 0xff, 0xb7, 0x6e, 0x87, 0xff, 0xb7, 0x5d,
        0x68, 0x02,
    ];

    fn frame(kind: u8, flags: u8, payload: &[u8]) -> Vec<u8> {
        let length = (payload.len() as u32).to_be_bytes();
        [&length[1..], &[kind, flags, 0, 0, 0, 1], payload].concat()
    }

    fn plain(text: &[u8]) -> Vec<u8> {
        [&[text.len() as u8], text].concat()
    }

    /// The bytes of a client that sends three authorities: `list` in plain text with the header's name, `list` with the
    /// index of the name in a padded frame, and `coded`, which is in Huffman code.
    fn sent(list: &[u8], coded: &[u8]) -> Vec<u8> {
        let path = [&[0x40][..], &plain(b":path"), &plain(b"/a,b:c")].concat();
        let by_name = [&path[..], &[0x40], &plain(AUTHORITY), &plain(list), &[0x83, 0x86]].concat();
        let by_index = [&[1, 0, 0, 0, 0, 9, 0x3f, 0x01, 0x41][..], &plain(list), &[0]].concat();
        let in_code = [&[0xbf, 0x01, coded.len() as u8 | 0x80][..], coded].concat();
        [
            b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec(),
            frame(4, 0, &[]),
            frame(HEADERS, 4, &by_name),
            frame(0, 0, LIST),
            frame(HEADERS, PADDED | PRIORITY, &by_index),
            frame(HEADERS, 4, &in_code),
            frame(HEADERS, 4, b"\x40\x7f malformed"),
            frame(0, 1, &[7; 300]),
        ]
        .concat()
    }

    #[tokio::test]
    async fn an_authority_with_several_addresses_is_corrected_even_if_it_arrives_in_pieces() {
        // The HTTP library refuses an authority with several colons. It ignores colons before a closing bracket, so it
        // would accept `LIST`. This check therefore uses a list without brackets.
        assert!(Authority::try_from("10.0.0.1:1,10.0.0.2:2").is_err() && Authority::try_from(READABLE).is_ok());
        let bytes = sent(LIST, &LIST_CODED);
        let expected = sent(READABLE, &READABLE_CODED);
        for piece in (1..60).chain([4_096]) {
            let (mut client, server) = tokio::io::duplex(piece);
            let bytes = bytes.clone();
            let sending = runtime::spawn(async move { client.write_all(&bytes).await });
            let mut received = Vec::new();
            AuthorityRewriter::new(server).read_to_end(&mut received).await.expect("read");
            sending.await.expect("no panic").expect("sent");
            assert_eq!(received, expected, "in pieces of {piece} bytes");
        }
    }

    #[tokio::test]
    async fn a_valid_authority_and_an_incomplete_frame_are_passed_on_unchanged() {
        let one = frame(HEADERS, 4, &[&[0x41][..], &plain(b"[::1]:7401")].concat());
        let all = [&[0; PREFACE_BYTES][..], &one, &one[..one.len() - 3]].concat();
        let mut received = Vec::new();
        AuthorityRewriter::new(&all[..]).read_to_end(&mut received).await.expect("read");
        assert_eq!(received, all);
    }
}
