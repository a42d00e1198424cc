"""The row of an idempotency key, which commits with the initiator's branch."""

import json
from contextlib import AsyncExitStack
from dataclasses import dataclass
from typing import Any

from .._errors import UsageError, sqlstate
from .interface import Database, literal

_UNDEFINED_TABLE = "42P01"


@dataclass(frozen=True)
class KeyRow:
    # The hash of the service's name and the idempotency key.
    key: str
    # The hash of the transaction's name and the fingerprint.
    operation: str
    transaction_id: str
    result: str | None = None

    def insert_into(self, schema: str) -> str:
        """Returns the statement that inserts the row. The hashes and the ID are safe in SQL text."""
        return (
            f"INSERT INTO {schema}.assent_key (key_hash, operation_hash, transaction_id, key_state) "
            f"VALUES ('{self.key}', '{self.operation}', '{self.transaction_id}', 'C') RETURNING 1"
        )

    def store_result_in(self, schema: str, result: str) -> str:
        return (
            f"UPDATE {schema}.assent_key SET result_json = {literal(result)} WHERE key_hash = '{self.key}' RETURNING 1"
        )


async def find_key(database: Database[Any], key: str) -> KeyRow | None:
    """Reads a key's row outside any branch."""
    columns = "pg_catalog.json_build_array(operation_hash, transaction_id, result_json)::text"
    try:
        async with AsyncExitStack() as cleanup:
            found = await database.look_up(
                f"SELECT (SELECT {columns} FROM assent_key WHERE key_hash = '{key}')", cleanup
            )
    except Exception as error:
        if sqlstate(error) != _UNDEFINED_TABLE:
            raise
        raise UsageError(
            "An idempotency key needs the table assent_key on the search_path. Upgrade the resolver, which creates it. "
            "If the resolver has logged that it cannot, run the script that it names."
        ) from error
    return KeyRow(key, *json.loads(found)) if found else None
