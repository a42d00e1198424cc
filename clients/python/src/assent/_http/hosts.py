"""The hosts that take part in transactions and sagas."""

import ipaddress
import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

import httpx

_LOOPBACK = ("127.0.0.0/8", "::1", "localhost")
_SYNTAX = "Use host names, patterns with *, IP addresses, or ranges such as 10.1.0.0/16, each with an optional :port."
# A host or a bracketed IPv6 address, with an optional port. An IPv6 address without brackets has no port.
_HOST_AND_PORT = re.compile(r"(?:([^:]+)|\[(.*:.*)])(?::([0-9]{1,5}))?")
_MAX_PORT = 65535

type _Address = ipaddress.IPv4Address | ipaddress.IPv6Address


class PropagationHosts:
    """Names are compared as written, and never resolved. Unless the list is `declared`, only loopback takes part."""

    def __init__(self, option: str | Sequence[str] | None) -> None:
        texts = option.split(",") if isinstance(option, str) else option or ()
        listed = [text.strip().lower() for text in texts if text.strip()]
        self.declared = bool(listed)
        self._entries = [_parse(text, position) for position, text in enumerate(listed or _LOOPBACK, 1)]

    def __contains__(self, url: httpx.URL) -> bool:
        host = url.raw_host.decode().lower().removesuffix(".")
        address, port = _address(host), url.port or (443 if url.scheme == "https" else 80)
        return any(entry.matches(host, address) and entry.port in (None, port) for entry in self._entries)


@dataclass(frozen=True)
class _Entry:
    rule: ipaddress.IPv4Network | ipaddress.IPv6Network | re.Pattern[str]
    port: int | None
    # A pattern such as 10.1.* matches no name.
    numeric: bool = False

    def matches(self, host: str, address: _Address | None) -> bool:
        if isinstance(self.rule, re.Pattern):
            return bool(self.rule.fullmatch(host)) and (address is not None or not self.numeric)
        return address is not None and address in self.rule


def _parse(text: str, position: int) -> _Entry:
    parts = _HOST_AND_PORT.fullmatch(text)
    host, port = (parts[1] or parts[2], int(parts[3]) if parts[3] else None) if parts else (text, None)
    if (port or 0) <= _MAX_PORT:
        if re.fullmatch(r"[0-9a-f:.]+(/[0-9]{1,3})?", host):
            with suppress(ValueError):
                return _Entry(ipaddress.ip_network(host, strict=False), port)
        if re.fullmatch(r"[0-9.*]+", host) and "*" in host:
            return _Entry(re.compile(_regex(host, ".*")), port, numeric=host != "*")
        if re.fullmatch(r"[a-z0-9._*-]+", host):
            # A wildcard in the last label must not span dots: "bank-*" would match bank-x.example.com, in any domain.
            domain, dot, last = host.rpartition(".")
            return _Entry(re.compile(_regex(domain + dot, ".*") + _regex(last, "[^.]*")), port)
    # The entry is not quoted, because a URL in its place can contain a password.
    raise ValueError(f"Entry {position} of `propagation_hosts` is invalid. {_SYNTAX}")


def _regex(pattern: str, wildcard: str) -> str:
    return wildcard.join(map(re.escape, pattern.split("*")))


def _address(host: str) -> _Address | None:
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return None
    return getattr(address, "ipv4_mapped", None) or address
