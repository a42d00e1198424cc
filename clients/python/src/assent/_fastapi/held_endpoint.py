"""The endpoint at which the coordinators have held branches prepared or discarded."""

import asyncio
import json
from contextlib import suppress

from starlette.requests import Request
from starlette.responses import JSONResponse
from starlette.types import Send

from .._client import holding_clients
from .._errors import AssentError, RejectedError
from .._http.coordinators import Json
from .._http.headers import TRANSACTION_ID
from .holder import Holder
from .threads import run_to_end

_MAX_MESSAGES = 256
_MAX_BYTES = 512 * 1024
_PATIENCE = 5.0
# The first reply cannot wait for all others: one prepare may need a lock of a branch that commits only after its reply.
_PATIENCE_AFTER_FIRST = 0.02


def holders() -> list[Holder]:
    return list(filter(None, map(Holder.of, list(holding_clients))))


async def serve_messages(request: Request, send: Send) -> None:
    """Sends the replies, or raises RejectedError."""
    addressed = [holder for holder in holders() if await _accepts(holder, request)]
    if not addressed:
        detail = "The request has neither the service's secret nor a signature for its `instance_url`."
        raise RejectedError(401, "unauthenticated", detail)
    tasks = {}
    for message in await _read_messages(request):
        if holder := _recipient(message, addressed):
            tasks[asyncio.create_task(_reply(holder, message))] = holder
    if tasks:
        await asyncio.wait(tasks, timeout=_PATIENCE, return_when=asyncio.FIRST_COMPLETED)
        _, pending = await asyncio.wait(tasks, timeout=_PATIENCE_AFTER_FIRST)
        for late in pending:
            late.cancel()  # The prepare itself continues, and the coordinator repeats its message.
            del tasks[late]
    await JSONResponse({"replies": [task.result() for task in tasks]})(request.scope, request.receive, send)
    for task, holder in tasks.items():
        holder.replied(task.result()["transaction"])


def _recipient(message: Json, candidates: list[Holder]) -> Holder | None:
    """Returns the holder that handles a message, or None if the message is invalid or names another participant."""
    key = str(message.get("transaction"))
    named = [holder for holder in candidates if holder.participant.id == message.get("branch")]
    if not (named and TRANSACTION_ID.fullmatch(key) and message.get("type") in ("PREPARE", "ABORT")):
        return None
    # Several clients can have the same participant ID.
    return next((holder for holder in named if holder.knows(key)), named[0])


async def _accepts(holder: Holder, request: Request) -> bool:
    try:
        return await run_to_end(holder.client, holder.authenticator.accepts(request.headers.get))
    except AssentError as error:
        raise RejectedError(503, "not-ready", "The coordinators' signing keys are unavailable.") from error


async def _read_messages(request: Request) -> list[Json]:
    too_large = RejectedError(413, "too-large", f"A request can have {_MAX_MESSAGES} messages and 512 KiB.")
    body = bytearray()
    with suppress(TimeoutError, ValueError, RecursionError):
        async with asyncio.timeout(_PATIENCE):
            async for chunk in request.stream():
                body += chunk
                if len(body) > _MAX_BYTES:
                    raise too_large
        match json.loads(body):
            case {"messages": [_, *_] as messages}:
                if len(messages) > _MAX_MESSAGES:
                    raise too_large
                return [message for message in messages if isinstance(message, dict)]
    raise RejectedError(400, "invalid-request", "The body must be a JSON object with a list of `messages`.")


async def _reply(holder: Holder, message: Json) -> Json:
    reply = {"transaction": message["transaction"], "branch": message["branch"]}
    if message["type"] == "ABORT":
        holder.abort(message["transaction"])
        return reply | {"type": "ACK"}
    reason = await holder.prepare(message["transaction"], message.get("token"), message.get("calls"))
    if reason is None:
        return reply | {"type": "STATE", "state": "PREPARED"}
    return reply | {"type": "VOTE", "vote": "NO", "reason": reason}
