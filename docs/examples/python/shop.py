# shop.py
from assent import Assent
from assent.psycopg import Psycopg
from psycopg_pool import ConnectionPool

with ConnectionPool("postgresql://demo:demo@127.0.0.1/shop") as pool:
    assent = Assent(
        "http://127.0.0.1:8080", participant="shop", resolver="http://127.0.0.1:8091", database=Psycopg(pool)
    )

    with assent.transaction(timeout=30) as tx:
        tx.db.execute("update account set balance = balance - 10 where id = 'ann'")
        tx.http.post("http://127.0.0.1:8000/accounts/ann/credit", json={"amount": 10}).raise_for_status()
