"""The Python counterpart of ScriptedService."""

import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, nullcontext

import uvicorn
from fastapi import FastAPI, HTTPException, Request
from fastapi.responses import PlainTextResponse
from psycopg_pool import AsyncConnectionPool
from pydantic import BaseModel

from assent import AsyncAssent, optional
from assent.fastapi import branch, install
from assent.psycopg import AsyncPsycopg

pool = AsyncConnectionPool(os.environ["DATABASE"], min_size=2, max_size=12, open=False)
assent = AsyncAssent(
    os.environ["COORDINATORS"],
    participant=os.environ["PARTICIPANT"],
    resolver=os.environ["RESOLVER"],
    url=os.environ["URL"],
    instance_url=os.environ.get("INSTANCE_URL"),
    database=AsyncPsycopg(pool),
)


class Work(BaseModel):
    id: str
    kind: str
    url: str
    last: bool
    optional: bool
    calls: list["Work"]


class Order(BaseModel):
    protocol: str
    keyed: bool
    work: Work


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    async with pool:
        yield


app = FastAPI(lifespan=lifespan)
install(app)


async def query() -> None:
    await assent.db.execute("select id from entry limit 1")


async def insert(id: str, kind: str) -> None:
    await assent.db.execute("insert into entry values (%s, %s)", [id, kind])


@assent.step("entry", key=lambda id: id)
async def record(id: str) -> None:
    await insert(id, "STEP")


@record.compensation
async def compensate(id: str) -> None:
    await insert(id, "COMPENSATED")


async def call(work: Work) -> None:
    url = f"{work.url}/{work.kind.lower()}"
    with optional() if work.optional else nullcontext():
        response = await (assent.http.get(url) if work.kind == "READ" else assent.http.post(url, json=work.model_dump()))
    if response.status_code != (422 if work.kind == "DECLINE" else 200):
        raise RuntimeError(f"{work.id} got {response.status_code}: {response.text}")


async def run(work: Work) -> None:
    if work.kind in ("READ", "QUERY"):
        await query()
    elif work.kind == "STEP":
        await record(work.id)
    elif work.kind != "NONE":
        await insert(work.id, work.kind)
    if work.kind == "DECLINE":
        raise HTTPException(422)
    for following in work.calls:
        await call(following)


@app.get("/health")
async def health() -> None:
    return


@app.get("/read")
@branch(assent)
async def read() -> None:
    await query()


@app.post("/query")
@app.post("/write")
@app.post("/decline")
@branch(assent)
async def write(work: Work) -> None:
    await run(work)


@app.post("/step")
async def step(work: Work) -> None:
    await run(work)


@app.post("/sagas")
async def saga(order: Order) -> None:
    async with assent.saga("order"):
        await run(order.work)


@app.post("/transactions")
async def transaction(order: Order) -> None:
    key = order.work.id if order.keyed else None
    async with assent.transaction(protocol=order.protocol, timeout=60, idempotency_key=key):
        await run(order.work)


@app.exception_handler(Exception)
async def report(_: Request, error: Exception) -> PlainTextResponse:
    return PlainTextResponse(f"{error!r}; {error.__cause__!r}", 500)


# A server that closes an idle connection while a request is on its way fails that request.
uvicorn.run(app, port=int(os.environ["PORT"]), http="h11", log_level="error", timeout_keep_alive=600)
