# wallet.py
from assent import Assent
from assent.fastapi import branch, db_dependency, install
from assent.sqlalchemy import SQLAlchemy
from fastapi import Body, Depends, FastAPI
from sqlalchemy import create_engine, exc
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column, sessionmaker

SessionLocal = sessionmaker(create_engine("postgresql+psycopg://demo:demo@127.0.0.1/wallet"))
assent = Assent(
    "http://127.0.0.1:8080",
    participant="wallet",
    database=SQLAlchemy(SessionLocal),
    resolver="http://127.0.0.1:8090",  # Only for transactions
    instance_url="http://127.0.0.1:8000",  # Only for several calls: a URL that reaches only this process
    url="http://127.0.0.1:8000",  # Only for saga steps: this service's own URL
)
app = FastAPI()
install(app)


class Base(DeclarativeBase):
    pass


class Account(Base):
    __tablename__ = "account"
    id: Mapped[str] = mapped_column(primary_key=True)
    balance: Mapped[int]


def get_db():
    with SessionLocal() as db:
        yield db


get_db = db_dependency(assent, get_db)


@app.post("/accounts/{id}/credit")
@branch(assent)
def credit(id: str, amount: int = Body(embed=True), db: Session = Depends(get_db)) -> None:
    db.get_one(Account, id, with_for_update=True).balance += amount
    db.commit()


@app.post("/accounts")
@branch(assent)
def open_account(id: str = Body(embed=True), db: Session = Depends(get_db)) -> dict[str, bool]:
    try:
        db.add(Account(id=id, balance=0))
        db.commit()
    except exc.IntegrityError:
        db.rollback()
        return {"created": False}
    return {"created": True}


@assent.step("charge", key=lambda item: item)
def charge(id: str, item: str, price: int) -> None:
    assent.db.get_one(Account, id, with_for_update=True).balance -= price


@charge.compensation
def refund(id: str, price: int) -> None:
    assent.db.get_one(Account, id, with_for_update=True).balance += price


@app.post("/accounts/{id}/charges")
def create_charge(id: str, item: str = Body(), price: int = Body()) -> None:
    charge(id, item, price)
