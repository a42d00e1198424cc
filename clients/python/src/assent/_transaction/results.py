"""Converts the result that a transaction stores with its idempotency key."""

import json

from .._errors import AlreadyCommittedError, UsageError
from .._saga.tagged_json import decode, encode

_MAX_LENGTH = 1024 * 1024


def write_result(value: object) -> str:
    """Returns the stored form of a value, or raises UsageError if that would change it."""
    remedy = "Use plain values, lists, tuples, dicts, decimals, UUIDs, dates and times."
    try:
        text = json.dumps(encode(value))
    except (TypeError, RecursionError) as error:
        raise UsageError(f"The result cannot be stored. {error} {remedy}") from error
    if len(text) > _MAX_LENGTH:
        raise UsageError("The result exceeds 1 MiB. Store an ID instead.")
    if decode(json.loads(text)) != value:
        raise UsageError(f"The result would be read back as another value. {remedy}")
    return text


def already_committed(transaction_id: str, stored: str | None) -> AlreadyCommittedError:
    if stored is None:
        return AlreadyCommittedError.of(transaction_id)
    return AlreadyCommittedError.of(transaction_id, decode(json.loads(stored)))
