"""Runs the scripts of the concurrent parity suite. Their file describes the format."""

import re
import threading
import time
from collections.abc import Callable
from queue import SimpleQueue
from typing import Any

import psycopg
from support import PROJECT

from assent import TransactionAbortedError

type Step = tuple[str, str]
type Work = Callable[[psycopg.Connection[Any]], None]
# Runs the work of a caller in a transaction, and returns once the database has ended that.
type Transactional = Callable[[Work, str], None]

_FILE = PROJECT.parents[1] / "participant-sdk/src/test/resources/interleavings.txt"
_DEADLOCK = "DeadlockDetected 40P01"
_SERIALIZATION = re.compile("could not serialize access|raised SerializationFailure")
_WAITS = "select pid from pg_locks join pg_stat_activity using (pid) where not granted and query like '%parity_row%'"


def scripts() -> dict[str, list[Step]]:
    found: dict[str, list[Step]] = {}
    steps: list[Step] = []
    for line in _FILE.read_text().splitlines():
        if line.startswith("== "):
            name, _, engine = line[3:].partition(" | ")
            steps = []
            if engine in ("", "postgres"):
                found[name] = steps
        elif line and not line.startswith("#"):
            steps.append((line[0], line[3:]))
    return found


class _RollbackError(Exception):
    pass


class _Caller(threading.Thread):
    """Keeps a transaction open, and runs commands in it. `result` is None while the latest command runs."""

    def __init__(self, name: str, transactional: Transactional, reported: threading.Semaphore) -> None:
        super().__init__(name=name, daemon=True)
        self.result: str | None = None
        self.ended = False
        self._transactional = transactional
        self._reported = reported
        self._commands = SimpleQueue[str]()

    def send(self, command: str) -> None:
        self.result = None
        if command == "begin":
            self.start()
        else:
            self._commands.put(command)

    def run(self) -> None:
        outcome = "committed"
        try:
            self._transactional(self._serve, self.name)
        except _RollbackError:
            outcome = "rolled back"
        except Exception as error:
            outcome = _describe(error)
        self.ended = True
        self._report(outcome)

    def _serve(self, db: psycopg.Connection[Any]) -> None:
        latest_value = ""
        self._report("begun")
        for command in iter(self._commands.get, "commit"):
            if command == "rollback":
                raise _RollbackError
            cursor = db.execute(command.replace("?", latest_value).encode())
            if cursor.description:
                rows = cursor.fetchall()
                latest_value = str(rows[0][0]) if rows else "NULL"
                self._report(str(rows))
            else:
                self._report(f"{cursor.rowcount} changed")

    def _report(self, result: str) -> None:
        self.result = result
        self._reported.release()


def _describe(error: Exception) -> str:
    if isinstance(error, psycopg.Error):
        return f"{type(error).__name__} {error.sqlstate}"
    if isinstance(error, TransactionAbortedError) and _SERIALIZATION.search(error.detail):
        return "aborted by a serialization failure"
    return repr(error)


def play(observer: psycopg.Connection[Any], script: list[Step], transactional: Transactional) -> list[str]:
    """Runs a script one step at a time. Returns the results and waits in their order, followed by the final rows."""
    # Deleted rows would remain in the indexes for a while, and affect the locks.
    observer.execute("truncate parity_row; insert into parity_row values (1, 10, 100), (2, 20, 200)")
    reported = threading.Semaphore(0)
    callers: dict[str, _Caller] = {}
    pending: dict[str, str] = {}
    transcript: list[str] = []
    steps = list(script)
    while steps:
        name, command = step = next(step for step in steps if step[0] not in pending)
        if name in callers or command == "begin":
            steps.remove(step)
        if name not in callers:
            callers[name], command = _Caller(name, transactional, reported), "begin"
        if callers[name].ended:
            continue
        pending[name] = command
        callers[name].send(command)
        _await_results_or_waits(observer, list(callers.values()), reported)

        # The victim of a deadlock is arbitrary, so only its error counts.
        if deadlocks := [caller.result for caller in callers.values() if caller.result == _DEADLOCK]:
            transcript.append(f"{name}: {command} -> deadlock {deadlocks}")
            break
        for each, caller in callers.items():
            if caller.result is not None and each in pending:
                transcript.append(f"{each}: {pending.pop(each)} -> {caller.result}")
            elif each == name:
                transcript.append(f"{name}: {command} -> waits")
    for caller in callers.values():
        caller.send("rollback")
    for caller in callers.values():
        caller.join()
    return [*transcript, f"rows {observer.execute('select id, val from parity_row order by id').fetchall()}"]


def _await_results_or_waits(
    observer: psycopg.Connection[Any], callers: list[_Caller], reported: threading.Semaphore
) -> None:
    """Returns once every statement has either ended or is reported by the database as waiting for a lock."""

    def running() -> int:
        return sum(caller.result is None for caller in callers)

    deadline = time.monotonic() + 45
    while count := running():
        # If every open caller waits, the database has yet to notice their deadlock.
        may_wait = not reported.acquire(timeout=0.002) and count < sum(not caller.ended for caller in callers)
        if may_wait and observer.execute(_WAITS).rowcount == count == running():
            return
        assert time.monotonic() < deadline, "A step neither ends nor waits for a lock on parity_row"
