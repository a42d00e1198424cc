"""Branches whose code outlasts the deadline, or ends with an interrupt. A test fires the deadline's timers itself."""

import asyncio
import socket
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from typing import Any

import httpx
import psycopg
import pytest
from django.db import connections
from services import SERVICES, Service, done, entered
from support import ALPHA, COORDINATOR, Counter

from assent import Assent, AsyncAssent, TransactionAbortedError, optional
from assent._database.branch import LocalBranch
from assent._database.expiry import Expiry
from assent._fastapi import held_endpoint

CALLER: Assent[None] = Assent(COORDINATOR)
# Longer than the wait of `Counter.values`, so that no timeout can release a lock in place of the client.
TIMEOUT = 300
INTERRUPTS = [KeyboardInterrupt, SystemExit, GeneratorExit, asyncio.CancelledError]


@pytest.fixture
def expire(monkeypatch: pytest.MonkeyPatch) -> Callable[[], None]:
    """Lets the deadline of every open branch pass."""
    expiries: list[Expiry] = []
    create = Expiry.__init__

    def record(expiry: Expiry, *args: Any, **kwargs: Any) -> None:
        create(expiry, *args, **kwargs)
        expiries.append(expiry)

    def run() -> None:
        while expiries:
            (expiry := expiries.pop())._scope.shorten(0)
            expiry._expire()

    monkeypatch.setattr(Expiry, "__init__", record)
    return run


def call_alone(service: Service) -> None:
    with CALLER.transaction(timeout=TIMEOUT) as tx:
        tx.http.post(f"{service.url}/branch")


class Stall:
    """Work that writes, waits until the test lets it continue, and then tries to write and to commit."""

    def __init__(self, service: Service, counter: Counter) -> None:
        self.arrived, self.resume = threading.Event(), threading.Event()
        self.failures: list[Exception] = []
        self._service, self._counter = service, counter

    async def work(self) -> None:
        service = self._service
        await service.execute(self._counter.add)
        self.arrived.set()
        await done(asyncio.to_thread(self.resume.wait, 60) if service.asynchronous else self.resume.wait(60))
        for attempt in (lambda: service.execute(self._counter.add), lambda: service.assent.db.commit()):
            try:
                await done(attempt())
            except Exception as error:
                self.failures.append(error)


def pool_of(service: Service) -> Any:
    return connections["default"].pool if service.library == "orm" else service.source


def test_waiting_branches_lose_their_locks_and_connections_and_commit_nothing_later(
    service: Service, counter: Counter, expire: Callable[[], None]
) -> None:
    stalls = [Stall(service, counter) for _ in range(2)]  # As many as the pool has connections.
    with ThreadPoolExecutor() as threads, ExitStack() as resumed:
        calls = []
        for stall in stalls:
            resumed.callback(stall.resume.set)
            service.work = stall.work
            calls.append(threads.submit(call_alone, service))
            assert stall.arrived.wait(60)
            expire()
            assert counter.values() == [0, 0]
        with CALLER.transaction() as tx:
            service.call(tx.http, lambda: service.execute(counter.add))
            resumed.close()
            assert all("deadline has passed" in str(call.exception(60)) for call in calls)
    assert ([len(stall.failures) for stall in stalls], counter.values()) == ([2, 2], [1, 0])
    if service.library != "sqlalchemy":
        assert pool_of(service).get_stats()["pool_size"] == 2


def test_blocked_statement_loses_its_branch(
    service: Service, counter: Counter, databases: list[Any], expire: Callable[[], None]
) -> None:
    if databases[0].info.server_version < 140000:
        pytest.skip("PostgreSQL 13 cannot detect a closed connection during a statement")
    waits = "select from pg_stat_activity where wait_event = 'advisory' and application_name like 'assent:%'"

    async def work() -> None:
        await service.execute(counter.add)
        await service.execute("select pg_advisory_xact_lock(7)")

    service.work = work
    with ThreadPoolExecutor() as threads, psycopg.connect(ALPHA) as blocker:
        blocker.execute("select pg_advisory_xact_lock(7)")
        call = threads.submit(call_alone, service)
        while not (databases[0].execute(waits).rowcount or call.done()):
            pass
        expire()
        assert counter.values() == [0, 0]
        assert "deadline has passed" in str(call.exception(60))


def test_initiator_that_blocks_its_thread_or_event_loop_loses_its_locks(
    service: Service, counter: Counter, http: httpx.Client, expire: Callable[[], None]
) -> None:
    async def work() -> None:
        with pytest.raises(TransactionAbortedError, match="TIMEOUT"):
            async with entered(service.assent.transaction(timeout=TIMEOUT)):
                await service.execute(counter.add)
                with ThreadPoolExecutor() as threads:
                    threads.submit(expire).result()
                assert counter.values() == [0, 0]
        async with entered(service.assent.transaction()):
            await service.execute(counter.add)

    service.call(http, work, "plain").raise_for_status()
    assert counter.values() == [1, 0]


def test_timer_ends_a_branch(beta: Assent[Any], counter: Counter, monkeypatch: pytest.MonkeyPatch) -> None:
    timers: list[threading.Timer] = []
    start = threading.Timer.start
    monkeypatch.setattr(threading.Timer, "start", lambda timer: timers.append(timer))
    with pytest.raises(TransactionAbortedError, match="TIMEOUT"), beta.transaction(timeout=TIMEOUT) as tx:
        tx.db.execute(counter.add)
        [timer] = timers
        assert 0 < timer.interval <= TIMEOUT + 1
        timer.interval = 0
        start(timer)
        assert counter.values() == [0, 0]


def test_late_timer_leaves_a_released_connection_alone(
    beta: Assent[Any], counter: Counter, expire: Callable[[], None]
) -> None:
    with beta.transaction() as tx:
        connection = tx.db.cursor().connection
    expire()
    assert not connection.closed


@pytest.fixture(params=[name for name in SERVICES if "fastapi" in name])
def holder(request: pytest.FixtureRequest) -> Iterator[Service]:
    with ExitStack() as cleanup:
        yield Service(request.param, cleanup, holds=True)


def test_waiting_later_call_frees_the_place_of_its_held_branch(
    holder: Service, counter: Counter, http: httpx.Client, expire: Callable[[], None]
) -> None:
    async def expire_slots() -> None:
        for slot in [slot for own in held_endpoint.holders() for slot in own._slots.values()]:
            assert slot.timer and slot.running
            slot.running.shorten(0)
            slot.timer._run()

    def call_twice() -> None:
        with CALLER.transaction(timeout=TIMEOUT) as tx:
            holder.call(tx.http, lambda: holder.execute(counter.add))
            holder.call(tx.http, stall.work)

    holder.app.post(f"/{holder.name}/expire")(expire_slots)
    stall = Stall(holder, counter)
    with ThreadPoolExecutor() as threads, ExitStack() as resumed:
        resumed.callback(stall.resume.set)
        call = threads.submit(call_twice)
        assert stall.arrived.wait(60)
        http.post(f"{holder.url}/expire").raise_for_status()
        expire()
        with CALLER.transaction() as tx:
            holder.call(tx.http, lambda: holder.execute(counter.add))
    assert "deadline has passed" in str(call.exception())
    assert (len(stall.failures), counter.values()) == (2, [1, 0])


class Interrupt(BaseException):
    """Stands for the timeouts of gevent and others. SystemExit would end the test's server."""


class NoErrors(Exception):
    def __len__(self) -> int:
        return 0


def interrupt_once(monkeypatch: pytest.MonkeyPatch, kind: type[BaseException]) -> None:
    """Interrupts the client when it next ends a branch."""
    prepare = LocalBranch._prepare

    async def interrupted(*_: object) -> None:
        monkeypatch.setattr(LocalBranch, "_prepare", prepare)
        raise kind

    monkeypatch.setattr(LocalBranch, "_prepare", interrupted)


@pytest.mark.only("flask-psycopg")
@pytest.mark.parametrize("kind", [*INTERRUPTS, NoErrors])
@pytest.mark.parametrize("client", [Assent, AsyncAssent])
def test_every_way_out_of_a_block_aborts_or_cancels(
    service: Service, counter: Counter, http: httpx.Client, client: Any, kind: type[BaseException]
) -> None:
    async def run() -> None:
        with pytest.raises(kind):
            async with entered(initiator.transaction(timeout=TIMEOUT)) as tx:
                await done(service.call(tx.http, lambda: service.execute(counter.add)))
                raise kind
        with pytest.raises(kind):
            async with entered(initiator.saga("trip")) as saga:
                response = await done(saga.http.get(f"{service.url}/missing"))
                raise kind
        assert http.get(response.request.headers["Long-Running-Action"] + "/status").text == "Cancelled"

    initiator = client(COORDINATOR)
    asyncio.run(run())
    assert counter.values() == [0, 0]


@pytest.mark.only("flask-psycopg")
@pytest.mark.parametrize("kind", INTERRUPTS)
def test_initiator_that_is_interrupted_while_it_prepares_aborts(
    service: Service, beta: Assent[Any], counter: Counter, monkeypatch: pytest.MonkeyPatch, kind: type[BaseException]
) -> None:
    with pytest.raises(kind), beta.transaction(timeout=TIMEOUT) as tx:
        tx.db.execute(counter.add)
        service.call(tx.http, lambda: service.execute(counter.add))
        interrupt_once(monkeypatch, kind)
    assert counter.values() == [0, 0]


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
@pytest.mark.parametrize("kind", [Interrupt, asyncio.CancelledError])
@pytest.mark.parametrize("place", ["handler", "prepare"])
def test_interrupted_request_releases_its_branch_and_aborts(
    service: Service,
    counter: Counter,
    http: httpx.Client,
    monkeypatch: pytest.MonkeyPatch,
    place: str,
    kind: type[BaseException],
) -> None:
    async def work() -> None:
        await service.execute(counter.add)
        if place == "handler":
            raise kind
        interrupt_once(monkeypatch, kind)

    service.work = work
    with pytest.raises(TransactionAbortedError, match=kind.__name__), CALLER.transaction(timeout=TIMEOUT) as tx:
        headers = {"Assent-Transaction": tx.id, "Assent-Timeout": f"PT{TIMEOUT}S"}
        with suppress(httpx.TransportError):
            http.post(f"{service.url}/branch", headers=headers)
        assert counter.values() == [0, 0]


def test_interrupted_later_call_aborts_even_if_it_is_optional(
    holder: Service, counter: Counter, monkeypatch: pytest.MonkeyPatch
) -> None:
    with pytest.raises(TransactionAbortedError), CALLER.transaction(timeout=TIMEOUT) as tx, optional():
        holder.call(tx.http, lambda: holder.execute(counter.add))
        interrupt_once(monkeypatch, Interrupt)
        holder.call(tx.http, lambda: holder.execute(counter.add))
    assert counter.values() == [0, 0]


def test_branch_whose_client_has_gone_is_released_when_its_handler_returns(service: Service, counter: Counter) -> None:
    stall = Stall(service, counter)
    service.work = stall.work
    url = httpx.URL(f"{service.url}/branch")
    with suppress(KeyError), CALLER.transaction(timeout=TIMEOUT) as tx:
        with socket.create_connection((url.host, url.port or 0)) as client:
            headers = f"Host: {url.host}\r\nAssent-Transaction: {tx.id}\r\nAssent-Timeout: PT{TIMEOUT}S"
            client.sendall(f"POST {url.path} HTTP/1.1\r\n{headers}\r\nContent-Length: 0\r\n\r\n".encode())
            assert stall.arrived.wait(60)
        raise KeyError
    stall.resume.set()
    assert counter.values() == [0, 0]
