"""Serves the compliance kit's counters with the manual's participant. Usage: counter.py DATABASE

A counter is the number of bolts sold under its name. An unfinished reservation is its lock.
"""

import os
import sqlite3
import sys
from contextlib import suppress

import participant as example
from participant import Handler, Json, Participant, Response, Server, Store

VALUE = "SELECT coalesce(sum(bolts), 0) FROM branch JOIN counter USING (id) WHERE name = ? AND state = 'COMMITTED'"
LOCK = "SELECT 1 FROM branch JOIN counter USING (id) WHERE name = ? AND id <> ? AND state IN ('WORKING', 'PREPARED')"


class CounterHandler(Handler):
    def route(self, participant: Participant, body: Json) -> Response:
        if not self.path.startswith("/counters/"):
            return super().route(participant, body)
        db = participant.store.db
        name = self.path.split("/")[2]
        if self.command == "GET":
            return Response(200, {"value": db.execute(VALUE, (name,)).fetchone()[0]})
        transaction = self.headers.get("Assent-Transaction", "")
        if db.execute(LOCK, (name, transaction)).fetchone():
            return Response(409, {"title": "The counter is locked"})
        response = participant.reserve(transaction, body["amount"])
        db.execute("REPLACE INTO counter VALUES (?, ?)", (transaction, name))
        if body.get("fault") == "fail":
            raise RuntimeError("The caller asked for a failure")
        if body.get("fault") == "catch-error":
            with suppress(sqlite3.Error):
                db.execute("SELECT * FROM missing")
        if body.get("fault") == "commit":
            db.commit()
        return response


example.PARTICIPANT = os.environ["ASSENT_PARTICIPANT"]
example.INITIAL_STOCK = 1_000_000
store = Store(sys.argv[1])
store.db.execute("CREATE TABLE IF NOT EXISTS counter (id TEXT PRIMARY KEY, name TEXT)")
Server(int(os.environ["PORT"]), os.environ["ASSENT_COORDINATORS"].split(","), store, CounterHandler).run()
