"""Converts the models of Pydantic 2 to documents, without importing Pydantic."""

from collections.abc import Mapping
from datetime import date, time
from decimal import Decimal
from typing import Any

# Pydantic writes this in place of a secret.
_MASK = "**********"


def is_model(given: object) -> bool:
    """Whether a value is an instance of a model."""
    return callable(getattr(type(given), "model_dump", None))


def document_of(model: Any) -> object:
    """The JSON form of a model, with its aliases.

    Pydantic writes a `Decimal` as a text, and UTC as `Z`. Filters and views need the forms that all other values have.
    """
    return _merged(model.model_dump(mode="json", by_alias=True), model.model_dump(by_alias=True))


def _merged(as_json: object, native: object) -> object:
    # Any other text comes from a serializer of the model, and stays.
    if isinstance(native, Decimal) and as_json == str(native):
        return native
    if isinstance(native, (date, time)) and str(as_json).replace("Z", "+00:00") == native.isoformat():
        return native
    # Pydantic would write a number that JSON lacks as null.
    if isinstance(native, float) and as_json is None:
        return native
    if hasattr(native, "get_secret_value") and as_json == _MASK:
        raise TypeError(f"a {type(native).__name__} would be stored as asterisks: give its field a serializer")

    if isinstance(as_json, dict) and isinstance(native, Mapping) and len(as_json) == len(native):
        if as_json.keys() == native.keys():
            return {name: _merged(field, native[name]) for name, field in as_json.items()}
        # Keys that are not texts differ between the two forms, but their order does not.
        return dict(zip(as_json, map(_merged, as_json.values(), native.values()), strict=True))
    if isinstance(as_json, list) and isinstance(native, (list, tuple)) and len(as_json) == len(native):
        return list(map(_merged, as_json, native))
    if isinstance(as_json, list) and isinstance(native, (set, frozenset)):
        by_text = {str(member): member for member in native}
        return [_merged(member, by_text.get(str(member))) for member in as_json]
    return as_json
