"""Slots of keys, and ids that lie in a chosen slot. The results equal those of `src/base/keyspace/endings.rs`."""

import functools
import re
import secrets
import zlib

from trivet._core import inputs

DIGITS = "0123456789abcdefghjkmnpqrstvwxyz"
NEEDS_PERCENT = re.compile(rb"[%{}/\x00-\x20\x7f-\xff]")


def beside(text: str, tag: str | int) -> str:
    """Appends four digits to `text`, so that the result, as a key, lies in the slot of the view rows of `tag`.

    `tag` is the value as the document has it, such as `"Müller"` or `42`. Two tags can give the same digits, so `text`
    must be unique by itself. Raises `ValueError` if `text` has a tag in braces, which alone decides its slot.
    """
    if _explicit_tag(inputs.text("the text", text, empty=True).encode()):
        raise ValueError("the text has a tag in braces, which alone decides its slot: remove the braces")
    if isinstance(tag, bool) or not isinstance(tag, str | int):
        raise inputs.wrong_type("the tag", "a str or an int", tag)

    owner = str(int(tag)) if isinstance(tag, int) else inputs.text("the tag", tag)
    return text + ending_in_slot(text, slot_of_partition(owner))


def business_key(user: str, key: str) -> str:
    """A business key whose row lies in the slot of the user."""
    start = percent_encoded(user) + "/" + key + "~"
    return start + ending_in_slot(_reservation(start), slot_of_partition(user))


def new_request_id(key: str) -> str:
    """A random request id whose row lies in the slot of this business key."""
    start = secrets.token_hex(14)
    return start + ending_in_slot(f"request/{start}", slot(_reservation(key).encode()))


def slot(key: bytes) -> int:
    """The slot of a key in a hash table."""
    return zlib.crc32(_explicit_tag(key) or key) >> 16


def slot_of_partition(text: str) -> int:
    """The slot of the view rows whose `partition_by` field has this text."""
    return slot(percent_encoded(text).encode())


def percent_encoded(text: str) -> str:
    """A text as the tags of views have it."""
    return NEEDS_PERCENT.sub(lambda match: b"%%%02X" % match[0][0], text.encode()).decode()


def ending_in_slot(key: str, wanted: int) -> str:
    """The four digits that move a key without a tag in braces into a slot."""
    of_first, tails = _flips()
    needed = slot(key.encode() + b"0000") ^ wanted
    return next(first + tails[needed ^ flip] for first, flip in of_first if needed ^ flip in tails)


@functools.cache
def _flips() -> tuple[list[tuple[str, int]], dict[int, str]]:
    """The bits of a slot that each first digit flips, and the three final digits for each flip that they can cause."""
    of_first, of_second, of_third, of_fourth = (
        [(digit, slot(form.format(digit).encode()) ^ slot(b"0000")) for digit in DIGITS]
        for form in ("{}000", "0{}00", "00{}0", "000{}")
    )
    pairs = [(second + third, one ^ other) for second, one in of_second for third, other in of_third]
    return of_first, {one ^ other: pair + fourth for pair, one in pairs for fourth, other in of_fourth}


def _explicit_tag(key: bytes) -> bytes:
    tag, closed, _ = key.partition(b"{")[2].partition(b"}")
    return tag if closed else b""


def _reservation(key: str) -> str:
    return f"key/{percent_encoded(key)}"
