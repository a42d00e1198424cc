"""Detects the loss of a coordinator's host, which neither responds to requests nor refuses them."""

import threading
import time
from collections.abc import Awaitable, Callable, Collection, Sequence
from contextlib import suppress
from typing import Any

from .._runtime import Runtime

type View = dict[str, Any]

# The interval of the probes.
_INTERVAL = 0.2


class NodeWatch:
    """Watches one node for the requests of one process or event loop, each of which waits in a `with` block.

    A silence lasts while requests wait for the node and no response arrives. After one interval of silence, the watch
    probes the node, and after each further one also the other nodes. It abandons the requests if the node is still
    silent when their views show that other nodes lead all groups. A slow node responds to its probe, and a stalled
    leader is still named in the views, so their requests keep waiting.
    """

    def __init__(
        self, url: str, urls: Sequence[str], request_view: Callable[[str], Awaitable[View | None]], runtime: Runtime
    ) -> None:
        """`request_view` probes a node. It must report each response to that node's watch."""
        self._url = url
        self._urls = urls
        self._request_view = request_view
        self._runtime = runtime
        self._lock = threading.RLock()
        self._waiting = 0
        self._watching = False
        # The start of the current silence, which also identifies it.
        self._silent_since = 0.0
        self._probed_in_silence = False
        self._views: dict[str, View] = {}
        # The nodes with a probe in flight.
        self._probed: set[str] = set()

    def __enter__(self) -> None:
        with self._lock:
            if not self._waiting:
                self.restart_silence()
            if not self._watching and len(self._urls) > 1:
                self._check_after(_INTERVAL)
            self._waiting += 1

    def __exit__(self, *_: object) -> None:
        with self._lock:
            self._waiting -= 1

    def restart_silence(self) -> None:
        """Ends the current silence. Any response of the node does that, whatever its status."""
        with self._lock:
            self._silent_since, self._probed_in_silence = time.monotonic(), False
            self._views.clear()

    def _check_after(self, seconds: float) -> None:
        with suppress(RuntimeError):  # An exiting process starts no thread, but may still end its transactions.
            self._runtime.call_later(seconds, self._check)
            self._watching = True

    def _check(self) -> None:
        with self._lock:
            self._watching = False
            if not self._waiting:
                return
            if (left := self._silent_since + _INTERVAL - time.monotonic()) > 0:
                self._check_after(left)
                return
            self._check_after(_INTERVAL)
            for target in self._urls if self._probed_in_silence else [self._url]:
                if target not in self._probed:
                    self._runtime.spawn(self._probe(target, self._silent_since))
                    self._probed.add(target)
            self._probed_in_silence = True

    async def _probe(self, target: str, since: float) -> None:
        try:
            with suppress(Exception):  # A failed probe proves nothing.
                if (view := await self._request_view(target)) and self._proves_loss(target, view, since):
                    self._runtime.connections(self._url).abandon()
        finally:
            with self._lock:
                self._probed.discard(target)

    def _proves_loss(self, source: str, view: View, since: float) -> bool:
        with self._lock:
            if not self._waiting or self._silent_since != since:
                return False
            self._views[source] = view
            if lost := _others_lead_all_groups(self._url, self._views.values()):
                self.restart_silence()
            return lost


def _others_lead_all_groups(silent: str, views: Collection[View]) -> bool:
    """If the cluster lists the silent node under another URL, it can be any node whose view is missing."""
    nodes = [node for view in views for node in view["nodes"]]
    groups = [group for view in views for group in view["groups"]]
    missing = {node["id"] for node in nodes} - {node["id"] for node in nodes if node["state"] == "UP"}
    suspects = {node["id"] for node in nodes if node["url"].rstrip("/") == silent} or missing
    led_by_other = {group["id"] for group in groups if group.get("leader") not in (None, *suspects)}
    return bool(suspects and groups) and all(group["id"] in led_by_other for group in groups)
