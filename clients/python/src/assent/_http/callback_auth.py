"""Decides whether a saga's callback or a message to a holder comes from a coordinator."""

import base64
import hmac
import re
import time
from collections.abc import Callable
from contextlib import suppress

from .coordinators import Coordinators, json_reply

_SIGNATURE = re.compile(r"([\w-]{1,64})\.([0-9]{1,18})\.([\w-]{86})=*", re.ASCII)
_MAX_SIGNATURES = 32
_KEYS_PATIENCE = 3.0
_KEYS_INTERVAL = 1.0
_KEYS_LIFETIME = 300.0


class CallbackAuthenticator:
    def __init__(self, coordinators: Coordinators, participant: str, endpoint: str) -> None:
        self._coordinators = coordinators
        self._subject = f"assent-endpoint {participant} {endpoint}"
        self._keys: dict[str, str] = {}
        self._requested = self._fetched = float("-inf")
        self._fetching = False

    async def accepts(self, header: Callable[[str], str | None]) -> bool:
        if secret := self._coordinators.secret():
            scheme, _, value = (header("Authorization") or "").partition(" ")
            if scheme.lower() == "bearer" and hmac.compare_digest(value.strip().encode(), secret.encode()):
                return True
        for text in (header("Assent-Endpoint-Signature") or "").split()[:_MAX_SIGNATURES]:
            if (parts := _SIGNATURE.fullmatch(text)) and int(parts[2]) > time.time():
                key = await self._key(parts[1])
                if key and _verifies(key, parts[3], f"{self._subject} {parts[2]}"):
                    return True
        return False

    async def _key(self, key_id: str) -> str | None:
        now = time.monotonic()
        while self._fetching and key_id not in self._keys and time.monotonic() - now < _KEYS_PATIENCE:
            await self._coordinators.runtime.sleep(0.01)  # A concurrent request is about to provide the key.
        if now - self._fetched > _KEYS_LIFETIME:
            self._keys = {}
        if key_id not in self._keys and now - self._requested >= _KEYS_INTERVAL:
            self._fetching, self._requested = True, now
            try:
                reply = await self._coordinators.exchange("GET", "/v1/keys", {}, json_reply, _KEYS_PATIENCE)
                self._fetched = now
                self._keys = {key["id"]: key["publicKey"] for key in reply.require_success()["keys"]}
            finally:
                self._fetching = False
        return self._keys.get(key_id)


def _verifies(public_key: str, signature: str, message: str) -> bool:
    # Only the extras `fastapi` and `sagas` install this package.
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
    from cryptography.hazmat.primitives.serialization import load_der_public_key

    with suppress(InvalidSignature):
        if isinstance(key := load_der_public_key(base64.b64decode(public_key)), Ed25519PublicKey):
            key.verify(base64.urlsafe_b64decode(f"{signature}=="), message.encode())
            return True
    return False
