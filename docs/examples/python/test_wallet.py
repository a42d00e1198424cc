# test_wallet.py
from assent.testing import local_transactions
from fastapi.testclient import TestClient

from wallet import Account, SessionLocal, app, assent


def balance() -> int:
    with SessionLocal() as db:
        return db.get_one(Account, "ann").balance


def test_credit_adds_the_amount():
    before = balance()
    with local_transactions(assent) as headers:
        TestClient(app).post("/accounts/ann/credit", json={"amount": 7}, headers=headers).raise_for_status()
    assert balance() == before + 7
