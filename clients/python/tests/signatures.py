"""Lets a test sign requests as a coordinator does."""

import base64

import httpx
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

KEY_ID = "test"
_KEY = Ed25519PrivateKey.generate()
PUBLIC_KEY = base64.b64encode(_KEY.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).decode()
_UNTIL = 99_999_999_999


def as_coordinator(request: httpx.Request) -> httpx.Request:
    """An `auth` function, which signs a callback or a message for the participant alpha."""
    route = request.url.path.partition("/assent/v1/")[2]
    endpoint = f"http://{request.url.netloc.decode()}/assent/v1/{'branches' if route.startswith('sagas/') else route}"
    signature = base64.urlsafe_b64encode(_KEY.sign(f"assent-endpoint alpha {endpoint} {_UNTIL}".encode()))
    request.headers["Assent-Endpoint-Signature"] = f"{KEY_ID}.{_UNTIL}.{signature.decode().rstrip('=')}"
    return request


class WithoutSecret(httpx.HTTPTransport):
    """Removes a service's secret, because the tests' coordinator has none."""

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        request.headers.pop("Authorization", None)
        return super().handle_request(request)
