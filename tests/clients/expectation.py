"""Compares the answer of a driver with a pattern."""

from typing import Any


class Mismatch(Exception):
    """A driver or the cluster has not done what the suite expects."""


def matches(pattern: Any, found: Any, captured: dict[str, str]) -> bool:
    """Whether `found` fits the pattern. README.md lists the forms. Adds what "=NAME" matches to `captured`."""
    match pattern:
        case str() if pattern.startswith("=") and isinstance(found, str):
            captured[pattern[1:]] = found
            return True
        case {"one_of": options}:
            return any(matches(option, found, captured) for option in options)
        case {"all": element, "count": count}:
            return matches([element] * count, found, captured)
        case {"all": element}:
            return isinstance(found, list) and matches([element] * len(found), found, captured)
        case {"including": elements}:
            return isinstance(found, list) and all(
                any(matches(element, candidate, captured) for candidate in found) for element in elements
            )
        case {"unordered": elements}:
            return isinstance(found, list) and _matches_unordered(elements, list(found), captured)
        case dict():
            return isinstance(found, dict) and all(
                name in found and matches(part, found[name], captured) for name, part in pattern.items()
            )
        case list():
            return (
                isinstance(found, list)
                and len(found) == len(pattern)
                and all(matches(part, element, captured) for part, element in zip(pattern, found, strict=True))
            )
        case _:
            return type(pattern) is type(found) and bool(pattern == found)


def _matches_unordered(patterns: list[Any], left: list[Any], captured: dict[str, str]) -> bool:
    for pattern in patterns:
        at = next((at for at, element in enumerate(left) if matches(pattern, element, captured)), None)
        if at is None:
            return False
        del left[at]
    return not left
