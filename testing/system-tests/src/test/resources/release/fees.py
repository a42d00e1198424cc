"""Arguments: the port, and the URLs of the database, the coordinator and the resolver."""

import sys

import uvicorn
from assent import Assent
from assent.fastapi import branch, install
from assent.psycopg import Psycopg
from fastapi import FastAPI
from psycopg_pool import ConnectionPool

port, database, coordinator, resolver = sys.argv[1:]
pool = ConnectionPool(database, open=True)
with pool.connection() as setup:
    setup.execute("create table account (balance int check (balance >= 0))")
    setup.execute("insert into account values (100)")
assent = Assent(coordinator, participant="fees", resolver=resolver, database=Psycopg(pool))
app = FastAPI()
install(app)


@app.post("/credit/{amount}")
@branch(assent)
def credit(amount: int) -> None:
    assent.db.execute("update account set balance = balance + %s", [amount])


@app.get("/balance")
def balance() -> int:
    with pool.connection() as connection:
        return int(connection.execute("select balance from account").fetchall()[0][0])


uvicorn.run(app, host="127.0.0.1", port=int(port), http="h11")
