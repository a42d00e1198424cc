# trip.py
from assent import Assent, SagaCancelledError

assent: Assent[None] = Assent("http://127.0.0.1:8080")
try:
    with assent.saga("trip", key="trip-17") as saga:
        for item, price in [("hotel", 20), ("flight", 9000)]:
            saga.http.post("http://127.0.0.1:8000/accounts/ann/charges", json={"item": item, "price": price})
except SagaCancelledError as error:
    print(error)
