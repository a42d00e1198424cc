# refund.py
from assent import AlreadyCommittedError, Assent

assent: Assent[None] = Assent("http://127.0.0.1:8080", name="shop")
try:
    with assent.transaction(idempotency_key="refund-17") as tx:
        tx.http.post("http://127.0.0.1:8000/accounts/ann/credit", json={"amount": 5}).raise_for_status()
except AlreadyCommittedError:
    print("The order was already refunded")
