"""An Assent participant without the SDK: a stock of 100 bolts in SQLite.

Usage: participant.py PORT COORDINATORS DATABASE

COORDINATORS is a comma-separated list of URLs. If they have a shared secret, set ASSENT_SECURITY_SECRET.
It needs the package "cryptography" to verify their signatures.
"""

from __future__ import annotations

import base64
import hmac
import json
import logging
import os
import random
import re
import sqlite3
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, field
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Literal
from urllib.request import Request, urlopen

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

PARTICIPANT = "stock"
INITIAL_STOCK = 100
SECRET = os.environ.get("ASSENT_SECURITY_SECRET")
MAX_BODY_BYTES = 512 * 1024

SCHEMA = """
    PRAGMA synchronous = EXTRA;       -- A commit survives a power loss.
    PRAGMA locking_mode = EXCLUSIVE;  -- Only one process can use the file.
    CREATE TABLE IF NOT EXISTS branch (id TEXT PRIMARY KEY, state TEXT, bolts INTEGER, calls INTEGER, term INTEGER);
"""

Json = dict[str, Any]


@dataclass
class Branch:
    """This service's part of one transaction. It reserves its bolts from its first call until it aborts."""

    id: str
    state: Literal["WORKING", "PREPARED", "COMMITTED", "ABORTED"] = "WORKING"
    bolts: int = 0
    calls: int = 0
    term: int = 0

    def prepare(self, message: Json) -> Json | None:
        if message["term"] < self.term or self.state == "COMMITTED":
            return None
        # A different count means that a call was duplicated or that its response was lost.
        matches = self.calls > 0 and message.get("calls") == self.calls and message.get("token") is None
        if self.state == "WORKING":  # A prepared branch never aborts on its own.
            self.state = "PREPARED" if matches else "ABORTED"
        return {"type": "VOTE", "vote": "YES" if matches and self.state == "PREPARED" else "NO"}

    def commit(self) -> Json | None:
        if self.state not in ("PREPARED", "COMMITTED"):
            logging.error("Cannot commit %s, because it is not prepared", self.id)
            return None  # An ACK would report lost work as committed.
        self.state = "COMMITTED"
        return {"type": "ACK"}

    def abort(self) -> Json | None:
        if self.state == "COMMITTED":
            logging.error("Cannot abort %s, because it has committed", self.id)
            return None
        self.state = "ABORTED"  # Stored even for an unknown branch, because a delayed call or PREPARE can follow.
        return {"type": "ACK"}

    def apply_outcome(self, outcome: str) -> None:
        if self.state == "WORKING" and outcome != "PENDING":
            self.abort()
        elif self.state == "PREPARED":
            if outcome == "COMMITTED":
                self.commit()
            elif outcome == "ABORTED":
                self.abort()
            elif outcome == "EXPIRED":
                logging.error("%s stays prepared, because the coordinators no longer know its outcome", self.id)


class Store:
    """The branches in SQLite. Use the other methods only inside `transaction`."""

    def __init__(self, path: str) -> None:
        self.lock = threading.Lock()
        self.db = sqlite3.connect(path, check_same_thread=False)
        self.db.executescript(SCHEMA)

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """Runs one local transaction at a time. It commits at the end of the block, or rolls back on an exception."""
        with self.lock, self.db:
            yield

    def load(self, transaction: str) -> Branch:
        row = self.db.execute("SELECT * FROM branch WHERE id = ?", (transaction,)).fetchone()
        return Branch(*row) if row else Branch(transaction)

    def save(self, branch: Branch) -> None:
        self.db.execute("REPLACE INTO branch VALUES (:id, :state, :bolts, :calls, :term)", asdict(branch))

    def unfinished(self) -> list[str]:
        """Returns as many IDs as fit in one lookup. The random order gives every branch a turn."""
        query = "SELECT id FROM branch WHERE state IN ('WORKING', 'PREPARED') AND calls > 0 ORDER BY random()"
        return [row[0] for row in self.db.execute(query + " LIMIT 1000")]

    def stock(self) -> dict[str, int]:
        bolts = dict(self.db.execute("SELECT state, sum(bolts) FROM branch WHERE state <> 'ABORTED' GROUP BY state"))
        return {"free": INITIAL_STOCK - sum(bolts.values()), "sold": bolts.get("COMMITTED", 0)}


@dataclass
class Response:
    status: int
    body: Json
    headers: dict[str, str] = field(default_factory=dict)


def is_transaction_id(value: object) -> bool:
    return isinstance(value, str) and re.fullmatch("[0-9a-v]{40}", value) is not None


@dataclass
class Participant:
    """The three duties of a participant: `reserve`, `handle_message` and `recover`."""

    store: Store
    endpoint: str
    coordinators: list[str]
    keys: dict[str, str] = field(default_factory=dict)
    keys_requested: float = float("-inf")

    def reserve(self, transaction: str, quantity: object) -> Response:
        """Handles the business call. A rejected call does no work, so it reports no branch."""
        if not is_transaction_id(transaction):
            return Response(400, {"title": "Assent-Transaction must be a transaction ID"})
        if type(quantity) is not int or quantity < 1:
            return Response(400, {"title": "The quantity must be a positive integer"})
        branch = self.store.load(transaction)
        if branch.state != "WORKING":
            problem = "branch-prepared" if branch.state == "PREPARED" else "transaction-over"
            return Response(409, {"type": f"urn:assent:problem:{problem}"})
        if quantity > self.store.stock()["free"]:
            return Response(409, {"title": "Not enough in stock"})
        if not self.enlist(transaction):
            return Response(503, {"title": "Cannot enlist: the transaction is not active, or no coordinator responds"})
        branch.bolts += quantity
        branch.calls += 1
        self.store.save(branch)
        entry = f'"{PARTICIPANT}";endpoint="{self.endpoint}";calls={branch.calls};transaction="{transaction}"'
        return Response(200, {}, {"Assent-Branch": entry, "Cache-Control": "no-store"})

    def enlist(self, transaction: str) -> bool:
        """Registers the branch, so that the transaction aborts if the initiator never sees Assent-Branch."""
        body = {"participant": PARTICIPANT, "endpoint": self.endpoint, "calls": 0}
        return self.call_coordinator(f"/v1/transactions/{transaction}/branches", body, "participant") is not None

    def handle_message(self, message: Json) -> Json | None:
        """Returns the reply to a coordinator's message. The coordinator retries a message that has no reply."""
        if message["branch"] != PARTICIPANT or not is_transaction_id(message["transaction"]):
            return None
        branch = self.store.load(message["transaction"])
        if message["type"] == "PREPARE":
            reply = branch.prepare(message)
        elif message["type"] == "COMMIT":
            members = [member["participant"] for member in message["participants"]]
            reply = branch.commit() if PARTICIPANT in members else branch.abort()
        elif message["type"] == "ABORT":
            reply = branch.abort()
        else:
            return None
        branch.term = max(branch.term, message.get("term") or 0)
        self.store.save(branch)
        return {"transaction": branch.id, "branch": PARTICIPANT, **reply} if reply else None

    def recover(self) -> None:
        """Looks up the outcomes of unfinished branches, whose decision may have been lost."""
        with self.store.transaction():
            branches = [{"transaction": transaction, "branch": PARTICIPANT} for transaction in self.store.unfinished()]
        if not branches:
            return
        outcomes = self.call_coordinator("/v1/outcomes/lookup", {"branches": branches}, "outcomes")
        with self.store.transaction():
            for item in outcomes or []:
                branch = self.store.load(item["transaction"])
                branch.apply_outcome(item["outcome"])
                self.store.save(branch)

    def is_signed(self, value: str) -> bool:
        """Returns whether a value of Assent-Endpoint-Signature is a coordinator's signature for this endpoint."""
        parts = re.fullmatch(r"([\w-]+)\.([0-9]{1,18})\.([\w-]{86})", value, re.ASCII)
        if not parts or int(parts[2]) < time.time():
            return False
        if parts[1] not in self.keys and time.monotonic() - self.keys_requested > 1:
            self.keys_requested = time.monotonic()  # A coordinator has a new key after each start.
            self.keys = {key["id"]: key["publicKey"] for key in self.call_coordinator("/v1/keys", None, "keys") or []}
        with suppress(KeyError, InvalidSignature):
            key = Ed25519PublicKey.from_public_bytes(base64.b64decode(self.keys[parts[1]])[-32:])
            signed = f"assent-endpoint {PARTICIPANT} {self.endpoint} {parts[2]}"
            key.verify(base64.urlsafe_b64decode(parts[3] + "=="), signed.encode())
            return True
        return False

    def call_coordinator(self, path: str, body: Json | None, result_field: str) -> Any:
        """Returns one field of the first successful response, or None if every coordinator fails."""
        headers = {"Content-Type": "application/json"}
        if SECRET:
            headers["Authorization"] = f"Bearer {SECRET}"
        content = json.dumps(body).encode() if body else None
        for url in random.sample(self.coordinators, len(self.coordinators)):
            try:
                with urlopen(Request(url + path, content, headers), timeout=5) as response:
                    return json.load(response)[result_field]
            except (OSError, HTTPException, ValueError, KeyError, TypeError) as error:
                logging.warning("The request to %s%s failed: %r", url, path, error)
        return None


class Handler(BaseHTTPRequestHandler):
    """The HTTP layer, which a web framework would replace."""

    server: Server

    def do_GET(self) -> None:
        self.serve()

    def do_POST(self) -> None:
        self.serve()

    def serve(self) -> None:
        participant = self.server.participant
        try:
            body = json.loads(self.read_body() or "{}")
            with participant.store.transaction():  # The new state is durable before the response is sent.
                response = self.route(participant, body)
        except (ValueError, KeyError, TypeError) as error:
            response = Response(400, {"title": f"Invalid body: {error!r}"})
        except Exception:
            logging.exception("The request failed")
            response = Response(500, {"title": "The request failed and was rolled back"})
        self.send_response_only(response.status)
        for name, value in {"Content-Type": "application/json", "Connection": "close", **response.headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(json.dumps(response.body).encode())

    def route(self, participant: Participant, body: Json) -> Response:
        if self.command == "GET":
            return Response(200, participant.store.stock())
        if self.path == "/reserve":
            return participant.reserve(self.headers.get("Assent-Transaction", ""), body["quantity"])
        if self.path == "/assent":
            if not self.is_authenticated():
                return Response(401, {"type": "urn:assent:problem:unauthenticated"})
            replies = [participant.handle_message(message) for message in body["messages"]]
            return Response(200, {"replies": [reply for reply in replies if reply]})
        return Response(404, {"title": "The path must be /reserve or /assent"})

    def is_authenticated(self) -> bool:
        received = self.headers.get("Authorization", "")
        if SECRET and hmac.compare_digest(received.encode(), f"Bearer {SECRET}".encode()):
            return True
        signatures = self.headers.get("Assent-Endpoint-Signature", "").split()[:32]
        return any(self.server.participant.is_signed(value) for value in signatures)

    def read_body(self) -> bytes:
        if "Transfer-Encoding" not in self.headers:
            return self.read_bytes(int(self.headers.get("Content-Length", 0)), MAX_BODY_BYTES)
        body = b""
        while size := int(self.rfile.readline(32), 16):
            body += self.read_bytes(size, MAX_BODY_BYTES - len(body))
            self.rfile.read(2)  # Each chunk ends with CRLF, including the empty last one.
        self.rfile.read(2)
        return body

    def read_bytes(self, size: int, limit: int) -> bytes:
        if not 0 <= size <= limit:
            raise ValueError(f"A body can have up to {MAX_BODY_BYTES} bytes")
        return self.rfile.read(size)


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, port: int, coordinators: list[str], store: Store, handler: type[Handler]) -> None:
        super().__init__(("127.0.0.1", port), handler)
        self.participant = Participant(store, f"http://127.0.0.1:{port}/assent", coordinators)

    def run(self) -> None:
        threading.Thread(target=self.serve_forever, daemon=True).start()
        while True:  # Recovery has the main thread, so the service cannot keep running without it.
            time.sleep(1)
            self.participant.recover()


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    Server(int(sys.argv[1]), sys.argv[2].split(","), Store(sys.argv[3]), Handler).run()
