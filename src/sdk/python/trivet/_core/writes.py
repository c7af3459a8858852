"""Builds the conditions and operations of writes, and interprets their outcomes."""

import math
from collections.abc import Iterable, Mapping, Sequence
from decimal import Decimal

from trivet._core import decode, inputs
from trivet._core.documents import to_json
from trivet._core.inputs import OMITTED, Key, Omitted, Seconds, Where
from trivet._proto import kv, queue
from trivet.errors import AlreadyExists, Conflict, OutOfBounds
from trivet.results import Written

Number = int | float | Decimal

PRIORITY_MAX = 9


def conditions(
    key: Key, version: int | Omitted, absent: bool, value: object = OMITTED, present: bool = False, where: Where = ()
) -> list[kv.Condition]:
    """The conditions on one key."""
    if version is OMITTED and value is OMITTED and absent is False and present is False and where == ():
        return []

    stored, found = inputs.key(key), []
    for name, flag in (("absent", absent), ("present", present)):
        if not isinstance(flag, bool):
            raise inputs.wrong_type(f"the condition {name}", "a bool", flag)
    if version is not OMITTED:
        wanted = inputs.integer("the version", inputs.condition("version", version))
        found.append(kv.Condition(key=stored, if_version=wanted))
    if value is not OMITTED:
        found.append(kv.Condition(key=stored, if_value=inputs.value(inputs.condition("value", value))))
    if present:
        found.append(kv.Condition(key=stored, if_present=True))
    found += [kv.Condition(key=stored, if_field=test) for test in inputs.field_tests(where)]
    if absent and found:
        raise ValueError("a key that must be absent can pass no other condition")
    return [kv.Condition(key=stored, if_absent=True)] if absent else found


def put(key: Key, value: object, ttl: Seconds | None) -> list[kv.Operation]:
    """Sets a key. With an infinite time to live, a second operation removes the default of the table."""
    if ttl == math.inf:
        return [*put(key, value, None), expire(key, None)]
    return [kv.Operation(key=inputs.key(key), put=kv.Put(value=inputs.value(value), ttl_ms=inputs.ttl(ttl)))]


def delete(key: Key) -> kv.Operation:
    """Removes a key."""
    return kv.Operation(key=inputs.key(key), delete=True)


def increment(key: Key, by: int, at_least: int | None, at_most: int | None, ttl: Seconds | None) -> kv.Operation:
    """Adds to a key."""
    if at_least is None and at_most is None and ttl is None:
        return kv.Operation(key=inputs.key(key), increment=inputs.signed("by", by))
    least = None if at_least is None else inputs.signed("at_least", at_least)
    most = None if at_most is None else inputs.signed("at_most", at_most)
    if least is not None and most is not None and least > most:
        raise ValueError("at_least is greater than at_most")
    add = kv.Add(delta=inputs.signed("by", by), min=least, max=most, ttl_ms=inputs.ttl(ttl))
    return kv.Operation(key=inputs.key(key), add=add)


def patch(
    key: Key, fields: Mapping[str, object] | None, add: Mapping[str, Number] | None, remove: Iterable[str]
) -> kv.Operation:
    """Changes fields of a JSON object."""
    for name, given in (("set", fields), ("add", add)):
        if given is not None and not isinstance(given, Mapping):
            raise inputs.wrong_type(name, "a dict", given)
    changes = [kv.FieldChange(path=_path(path), set=to_json(new)) for path, new in (fields or {}).items()]
    for path, number in (add or {}).items():
        if isinstance(number, bool) or not isinstance(number, (int, float, Decimal)):
            raise inputs.wrong_type(f"add[{path!r}]", "a number", number)
        changes.append(kv.FieldChange(path=_path(path), add=to_json(number)))
    changes += [kv.FieldChange(path=_path(path), remove=True) for path in inputs.many("remove", remove)]
    if not changes:
        raise ValueError("the patch is empty: give set, add or remove")
    return kv.Operation(key=inputs.key(key), patch=kv.Patch(changes=changes))


def _path(given: object) -> str:
    return inputs.text("the field", given)


def expire(key: Key, ttl: Seconds | None) -> kv.Operation:
    """Changes the time to live of a key."""
    return kv.Operation(key=inputs.key(key), expire=kv.Expire(ttl_ms=None if ttl == math.inf else inputs.ttl(ttl)))


def job(name: str, key: str, body: object, delay: Seconds, attempts: int, priority: int) -> queue.PutRequest:
    """A new job."""
    if body is None:
        raise TypeError("the body of the job is None: omit it for an empty body")
    return queue.PutRequest(
        queue=inputs.text("the name of the queue", name),
        key=inputs.text("the key of the job", key),
        body=inputs.value(body),
        delay_ms=inputs.millis("delay", delay),
        attempts_max=inputs.integer("attempts", attempts, 1, inputs.UINT32_MAX),
        priority=inputs.integer("priority", priority, 0, PRIORITY_MAX),
    )


def outcome(answer: kv.WriteResponse, tests: Sequence[kv.Condition], operations: Sequence[kv.Operation]) -> Written:
    """The result of a write. Raises `Conflict` if it was not applied."""
    if answer.applied:
        return Written(answer.version, [sum_.value for sum_ in answer.integers if sum_.HasField("value")])
    observed = answer.observed
    error: Conflict
    if not observed.HasField("operation") and observed.condition < len(tests):
        key = tests[observed.condition].key
        state = f"has version {observed.current.version}" if observed.HasField("current") else "is absent"
        error = Conflict(f"a condition does not hold: the key {key!r} {state}")
        error.condition = observed.condition
    elif observed.operation >= len(operations):
        error = AlreadyExists("the queue already knows the key of a job: use another key", "PRECONDITION_FAILED")
        error.operation = observed.operation
        raise error
    else:
        key = operations[observed.operation].key
        if operations[observed.operation].HasField("expire"):
            error = Conflict(f"the key {key!r} is absent, so it cannot get a time to live")
        else:
            error = OutOfBounds(f"the key {key!r} would get a sum beyond its bounds")
        error.operation = observed.operation
    error.current = decode.row(key, observed.current) if observed.HasField("current") else None
    raise error
