"""Requests leave a coordinator whose host is lost, and stay with one that is only slow.

Two nodes report views of their own, and pass all other requests to the real coordinator. The client tries n1 first,
and its timeouts are longer than that of the tests.
"""

import asyncio
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import httpx
import pytest
from support import COORDINATOR

from assent import Assent, AsyncAssent
from assent._http.coordinators import Coordinators

PATIENCE = 60
NEVER = 600.0


class Node(ThreadingHTTPServer):
    def __init__(self, name: str, cluster: "Cluster") -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.name, self.cluster, self.url = name, cluster, f"http://127.0.0.1:{self.server_port}"
        self.requests: list[str] = []
        self.probes = threading.Semaphore(0)
        self.serves_requests, self.serves_probes = threading.Event(), threading.Event()
        self.resume()
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def freeze(self) -> None:
        self.serves_requests.clear()
        self.serves_probes.clear()

    def resume(self) -> None:
        self.serves_requests.set()
        self.serves_probes.set()

    def await_probes(self, count: int) -> None:
        assert all(self.probes.acquire(timeout=PATIENCE) for _ in range(count))


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Node

    def do_GET(self) -> None:
        assert (self.path, self.headers["Assent-Forwarded"]) == ("/v1/cluster", "1")
        self.server.probes.release()
        self.server.serves_probes.wait()
        self.respond(httpx.Response(200, json=self.server.cluster.view_of(self.server)))

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(self.path.partition("?")[0].rpartition("/")[2])
        self.server.serves_requests.wait()
        headers = {name: value for name, value in self.headers.items() if name != "Host"}
        with httpx.Client(timeout=PATIENCE, trust_env=False, verify=False) as http:
            self.respond(http.request(self.command, COORDINATOR + self.path, headers=headers, content=body))

    do_PUT = do_POST

    def respond(self, response: httpx.Response) -> None:
        with suppress(OSError):  # The client has left.
            self.send_response_only(response.status_code)
            self.send_header("Content-Type", response.headers["Content-Type"])
            self.send_header("Content-Length", str(len(response.content)))
            self.end_headers()
            self.wfile.write(response.content)


class Cluster:
    def __init__(self, kind: str) -> None:
        self.kind = kind
        self.first, self.second = self.nodes = [Node("n1", self), Node("n2", self)]
        # The leader of each group, or None during its election.
        self.leaders: list[str | None] = ["n1"]
        # Makes the cluster list the nodes under other URLs than the client.
        self.suffix = ""

    def view_of(self, author: Node) -> dict[str, Any]:
        return {
            "nodes": [
                {"id": node.name, "url": node.url + self.suffix, "state": "UP" if node is author else "UNKNOWN"}
                for node in self.nodes
            ],
            "groups": [{"id": number, "leader": leader} for number, leader in enumerate(self.leaders)],
        }

    def start(self, work: Callable[[], object] = lambda: None, *, saga: bool = False) -> Future[None]:
        """Runs the work in a transaction or saga, in the background."""
        urls, ended = [node.url for node in self.nodes], Future[None]()

        async def run_async() -> None:
            client = AsyncAssent[None](urls)
            async with client.saga("trip") if saga else client.transaction():
                work()

        def run() -> None:
            try:
                if self.kind == "async":
                    asyncio.run(run_async())
                else:
                    client = Assent[None](urls)
                    with client.saga("trip") if saga else client.transaction():
                        work()
                ended.set_result(None)
            except Exception as error:
                ended.set_exception(error)

        threading.Thread(target=run, daemon=True).start()
        return ended


@pytest.fixture(params=["blocking", "async"])
def cluster(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[Cluster]:
    complete = Coordinators._complete
    monkeypatch.setattr(Coordinators, "_complete", lambda self, request, _: complete(self, request, NEVER))
    monkeypatch.setattr("assent._http.coordinators._CONNECT_TIMEOUT", NEVER)
    monkeypatch.setattr("assent._http.node_watch._INTERVAL", 0.02)
    cluster = Cluster(request.param)
    yield cluster
    for node in cluster.nodes:
        node.resume()
        node.shutdown()
        node.socket.close()


@pytest.mark.parametrize("suffix", ["", "/internal"])
def test_begin_leaves_a_silent_node_once_another_leads_all_groups(cluster: Cluster, suffix: str) -> None:
    cluster.leaders, cluster.suffix = ["n2", "n2"], suffix
    cluster.first.freeze()

    cluster.start().result(PATIENCE)

    assert cluster.second.requests == ["transactions", "commit"]


@pytest.mark.parametrize("saga", [False, True])
def test_request_on_an_open_connection_leaves_after_the_election(cluster: Cluster, saga: bool) -> None:
    frozen = threading.Event()

    def freeze() -> None:
        cluster.first.freeze()
        frozen.set()

    ended = cluster.start(freeze, saga=saga)
    assert frozen.wait(PATIENCE)
    cluster.second.await_probes(2)

    cluster.leaders = ["n2"]

    ended.result(PATIENCE)
    assert cluster.second.requests == ["close" if saga else "commit"]


@pytest.mark.parametrize(("leaders", "suffix"), [(["n2", "n1"], ""), (["n2", None], ""), (["n1"], "/internal")])
def test_request_waits_for_a_silent_node_that_may_lead(
    cluster: Cluster, leaders: list[str | None], suffix: str
) -> None:
    cluster.leaders, cluster.suffix = leaders, suffix
    cluster.first.freeze()
    ended = cluster.start()

    cluster.second.await_probes(3)
    cluster.first.resume()

    ended.result(PATIENCE)
    assert (cluster.first.requests, cluster.second.requests) == (["transactions", "commit"], [])


def test_request_waits_for_a_follower_that_responds_to_its_probes(cluster: Cluster) -> None:
    cluster.leaders = ["n2"]
    cluster.first.serves_requests.clear()
    # However slow the machine is, the follower's response precedes the leader's view.
    cluster.second.freeze()
    ended = cluster.start()

    cluster.first.await_probes(5)
    cluster.first.resume()

    ended.result(PATIENCE)
    assert (cluster.first.requests, cluster.second.requests) == (["transactions", "commit"], [])
