# bonus.py
import requests
from assent import Assent, ContextThreadPoolExecutor
from assent.requests import AssentAdapter

assent: Assent[None] = Assent("http://127.0.0.1:8080")
session = requests.Session()
session.mount("http://127.0.0.1:8000/", AssentAdapter(assent))


def credit(amount: int) -> None:
    session.post("http://127.0.0.1:8000/accounts/ann/credit", json={"amount": amount}).raise_for_status()


with assent.transaction(), ContextThreadPoolExecutor() as threads:
    list(threads.map(credit, [1, 2, 3]))
