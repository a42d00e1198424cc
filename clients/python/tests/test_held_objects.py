"""The collections and expressions that a dependency has loaded before a later call continues a held branch."""

from collections.abc import AsyncIterator, Iterator
from contextlib import ExitStack
from typing import Any

import pytest
from fastapi import Depends
from services import Base, Service
from sqlalchemy import ForeignKey, literal, select
from sqlalchemy.orm import (
    Mapped,
    contains_eager,
    joinedload,
    mapped_column,
    query_expression,
    relationship,
    selectinload,
    with_expression,
    with_loader_criteria,
)
from support import COORDINATOR, Counter

from assent import Assent
from assent.fastapi import branch, db_dependency

CALLER: Assent[None] = Assent(COORDINATOR)


class Invoice(Base):
    __tablename__ = "py_invoice"
    customer: Mapped[str] = mapped_column(ForeignKey("py_customer.id"), primary_key=True)
    number: Mapped[int] = mapped_column(primary_key=True)
    amount: Mapped[int]
    paid: Mapped[bool]


class Customer(Base):
    __tablename__ = "py_customer"
    id: Mapped[str] = mapped_column(primary_key=True)
    invoices: Mapped[list[Invoice]] = relationship(order_by=Invoice.number)
    fee: Mapped[int] = query_expression()


ALL = select(Customer)
JOINED = ALL.join(Customer.invoices).options(contains_eager(Customer.invoices))
QUERIES = {
    "join": (JOINED.where(~Invoice.paid), [11]),
    "and": (ALL.options(selectinload(Customer.invoices.and_(~Invoice.paid))), [11]),
    "criteria": (ALL.options(selectinload(Customer.invoices), with_loader_criteria(Invoice, ~Invoice.paid)), [11]),
    "sorted": (JOINED.order_by(Invoice.number.desc()), [11, 51, 70]),
    "selectin": (ALL.options(selectinload(Customer.invoices)), [11, 51, 70]),
    "joined": (ALL.options(joinedload(Customer.invoices)), [11, 51, 70]),
}


@pytest.fixture(scope="module", params=["fastapi-sqlalchemy-psycopg", "fastapi-sqlalchemy-async-asyncpg"])
def holder(request: pytest.FixtureRequest, databases: list[Any]) -> Iterator[Service]:
    databases[0].execute("""
        create table if not exists py_customer (id text);
        create table if not exists py_invoice (customer text, number int, amount int, paid boolean)
    """)
    with ExitStack() as cleanup:
        yield Service(request.param, cleanup, holds=True)


@pytest.mark.parametrize("loading", QUERIES)
def test_later_call_sees_earlier_writes_without_losing_a_filter_or_an_expression(
    holder: Service, counter: Counter, databases: list[Any], loading: str
) -> None:
    query, amounts = QUERIES[loading]
    query = query.where(Customer.id == counter.id).options(with_expression(Customer.fee, literal(3)))

    def get_blocking() -> Iterator[Any]:
        with holder.source() as db:
            db.info["customer"] = db.scalars(query).unique().one()
            yield db

    async def get_asynchronous() -> AsyncIterator[Any]:
        async with holder.source() as db:
            db.info["customer"] = (await db.scalars(query)).unique().one()
            yield db

    def blocking() -> Any:
        customer = holder.assent.db.info["customer"]
        return [customer.fee, [invoice.amount for invoice in customer.invoices]]

    async def asynchronous() -> Any:
        return blocking()

    async def change_invoices() -> None:
        await holder.execute(f"update py_invoice set amount = amount + 1 where customer = '{counter.id}'")
        await holder.execute(f"insert into py_invoice values ('{counter.id}', 3, 70, true)")

    databases[0].execute("insert into py_customer values (%s)", [counter.id])
    databases[0].execute("insert into py_invoice values (%s, 1, 10, false), (%s, 2, 50, true)", [counter.id] * 2)
    provided = Depends(db_dependency(holder.assent, get_asynchronous if holder.asynchronous else get_blocking))
    handler: Any = asynchronous if holder.asynchronous else blocking
    holder.app.post(f"/{holder.name}/{counter.id}", dependencies=[provided])(branch(holder.assent)(handler))
    with CALLER.transaction() as tx:
        holder.call(tx.http, change_invoices)
        assert tx.http.post(f"{holder.url}/{counter.id}").json() == [3, amounts]
