"""A bank with the tables and the main routes of the Spring sample bank, so that the two can exchange money."""

import os
import uuid
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from decimal import Decimal
from typing import Annotated, Literal

import httpx
import uvicorn
from fastapi import FastAPI, Header, HTTPException, Request, Response
from fastapi.responses import JSONResponse
from psycopg.errors import CheckViolation
from psycopg.rows import TupleRow
from psycopg_pool import AsyncConnectionPool
from pydantic import BaseModel, Field, StringConstraints

from assent import (
    AlreadyCommittedError,
    AssentError,
    AsyncAssent,
    RejectedError,
    TransactionAbortedError,
    TransactionError,
)
from assent.fastapi import branch, install
from assent.psycopg import AsyncPsycopg

SCHEMA = """
create table if not exists account (
    id varchar(64) primary key,
    opening_balance numeric(15, 2) not null,
    balance numeric(15, 2) not null check (balance >= 0));
create table if not exists ledger (
    effect_id uuid primary key,
    transaction_id varchar(40) not null,
    call_id varchar(64) not null,
    account varchar(64) not null references account (id),
    amount numeric(15, 2) not null)
"""
COORDINATORS = os.environ["ASSENT_COORDINATORS"]
PARTICIPANT = os.environ["ASSENT_PARTICIPANT"]
HOSTS = os.environ.get("ASSENT_PROPAGATION_HOSTS")
SECRET = os.environ.get("ASSENT_SECURITY_SECRET")

pool = AsyncConnectionPool(os.environ["DATABASE_URL"], min_size=2, max_size=10, open=False)
assent = AsyncAssent(
    COORDINATORS,
    participant=PARTICIPANT,
    resolver=os.environ["ASSENT_RESOLVER"],
    instance_url=os.environ.get("ASSENT_INSTANCE_URL"),
    propagation_hosts=HOSTS,
    secret=SECRET,
    database=AsyncPsycopg(pool),
)
# A transfer calls both banks over HTTP, and either can be this one. It therefore has no branch of its own.
initiator: AsyncAssent[None] = AsyncAssent(COORDINATORS, name=PARTICIPANT, propagation_hosts=HOSTS, secret=SECRET)

Id = Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9._-]{1,64}$")]


class Opening(BaseModel):
    balance: Decimal = Field(ge=0, max_digits=15, decimal_places=2)


class Movement(BaseModel):
    amount: Decimal = Field(gt=0, max_digits=15, decimal_places=2)


class Side(BaseModel):
    bank: str = Field(pattern=r"^http://(127\.0\.0\.1|localhost):[0-9]{1,5}/?$")
    account: Id

    def url(self, operation: str) -> str:
        return f"{self.bank.rstrip('/')}/accounts/{self.account}/{operation}"


class Transfer(Movement):
    source: Side = Field(alias="from")
    to: Side
    repeat: int = Field(1, ge=1, le=100)
    protocol: Literal["TWO_PHASE", "PAXOS_COMMIT"] | None = None


class Account(BaseModel):
    id: str
    balance: float


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    async with pool:
        async with pool.connection() as db:
            await db.execute(SCHEMA)
        yield


app = FastAPI(lifespan=lifespan)
install(app)


def view(row: TupleRow | None) -> Account:
    if not row:
        raise HTTPException(404, "No such account.")
    return Account(id=row[0], balance=row[1])


@app.get("/accounts")
async def list_accounts() -> list[Account]:
    async with pool.connection() as db:
        return [view(row) async for row in await db.execute("select id, balance from account order by id")]


@app.get("/accounts/{id}")
async def get_account(id: Id) -> Account:
    async with pool.connection() as db:
        cursor = await db.execute("select id, balance from account where id = %s", [id])
        return view(await cursor.fetchone())


@app.put("/accounts/{id}")
async def open_account(id: Id, opening: Opening, response: Response) -> Account:
    async with pool.connection() as db:
        cursor = await db.execute(
            "insert into account values (%s, %s, %s) on conflict do nothing", [id, opening.balance, opening.balance]
        )
    response.status_code = 201 if cursor.rowcount else 200
    return await get_account(id)


@app.post("/accounts/{id}/{operation}")
@branch(assent)
async def move(
    id: Id, operation: Literal["debit", "credit"], movement: Movement, call_id: Annotated[Id | None, Header()] = None
) -> Account:
    amount = movement.amount if operation == "credit" else -movement.amount
    try:
        cursor = await assent.db.execute(
            "update account set balance = balance + %s where id = %s returning id, balance", [amount, id]
        )
    except CheckViolation as error:
        raise HTTPException(422, "Insufficient funds.") from error
    account = view(await cursor.fetchone())
    effect = uuid.uuid4()
    await assent.db.execute(
        "insert into ledger values (%s, %s, %s, %s, %s)",
        [effect, assent.current.id, call_id or str(effect), id, amount],
    )
    return account


@app.post("/transfers")
async def transfer(
    order: Transfer, idempotency_key: Annotated[str | None, Header(min_length=1)] = None
) -> dict[str, str]:
    # All transfers lock accounts in the same order, so they cannot deadlock.
    urls = sorted([order.source.url("debit"), order.to.url("credit")] * order.repeat)
    amount = f"{order.amount:.2f}"
    try:
        async with initiator.transaction(
            name="transfer",
            protocol=order.protocol or "TWO_PHASE",
            idempotency_key=idempotency_key,
            fingerprint=idempotency_key and f"{urls} {amount}",
        ) as tx:
            for url in urls:
                await tx.http.post(url, content=f'{{"amount": {amount}}}', headers={"Content-Type": "application/json"})
    except AlreadyCommittedError as earlier:
        return {"transaction": earlier.transaction_id, "outcome": "COMMITTED"}
    except httpx.HTTPError as error:
        raise TransactionAbortedError(tx.id, f"A bank did not respond: {error!r}") from error
    return {"transaction": tx.id, "outcome": "COMMITTED"}


@app.exception_handler(AssentError)
async def report(_: Request, error: AssentError) -> JSONResponse:
    status = error.status if isinstance(error, RejectedError) else 503
    body = {"detail": str(error)}
    if isinstance(error, TransactionError):
        status, outcome = (409, "ABORTED") if isinstance(error, TransactionAbortedError) else (500, "UNKNOWN")
        body |= {"transaction": error.transaction_id, "outcome": outcome}
    return JSONResponse({"status": status, **body}, status, media_type="application/problem+json")


if __name__ == "__main__":
    uvicorn.run(app, port=int(os.environ["PORT"]), http="h11", log_level="error")
