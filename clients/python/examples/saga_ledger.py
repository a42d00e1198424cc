"""A ledger that records one leg of a transfer in a saga, and passes the transfer on to the next service.

It needs the table entry (transfer text, leg int, kind text), and the variables PORT, DATABASE_URL,
ASSENT_COORDINATORS and ASSENT_PARTICIPANT.
"""

import os

import uvicorn
from fastapi import FastAPI, HTTPException
from psycopg_pool import ConnectionPool
from pydantic import BaseModel

from assent import Assent, SagaOutcomeUnknownError
from assent.fastapi import install
from assent.psycopg import Psycopg

PORT = int(os.environ["PORT"])
assent = Assent(
    os.environ["ASSENT_COORDINATORS"],
    participant=os.environ["ASSENT_PARTICIPANT"],
    url=f"http://127.0.0.1:{PORT}",
    propagation_hosts=os.environ.get("ASSENT_PROPAGATION_HOSTS"),
    secret=os.environ.get("ASSENT_SECURITY_SECRET"),
    database=Psycopg(ConnectionPool(os.environ["DATABASE_URL"], open=True)),
)
app = FastAPI()
install(app)


class Transfer(BaseModel):
    transfer: str
    leg: int
    next: list[str]
    fail: bool


@assent.step("leg", key=lambda leg: leg)
def record(transfer: str, leg: int) -> None:
    assent.db.execute("insert into entry values (%s, %s, 'do')", [transfer, leg])


@record.compensation
def reverse(transfer: str, leg: int) -> None:
    assent.db.execute("insert into entry values (%s, %s, 'undo')", [transfer, leg])


@app.post("/legs")
def run_leg(body: Transfer) -> None:
    record(body.transfer, body.leg)
    if body.next:
        rest = body.model_dump() | {"leg": body.leg + 1, "next": body.next[1:]}
        if not assent.http.post(f"{body.next[0]}/legs", json=rest).is_success:
            raise HTTPException(502, "A later leg has failed.")
    elif body.fail:
        raise HTTPException(422, "The transfer is declined.")


@app.post("/transfers")
def start_transfer(body: Transfer) -> None:
    try:
        with assent.saga("transfer", key=body.transfer, timeout=20):
            run_leg(body)
    except SagaOutcomeUnknownError as error:
        raise HTTPException(504, str(error)) from error


@app.get("/health")
def health() -> None:
    return


if __name__ == "__main__":
    uvicorn.run(app, host="127.0.0.1", port=PORT, http="h11", log_level="warning")
