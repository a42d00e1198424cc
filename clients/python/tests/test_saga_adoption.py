"""Sagas that continue after a refusal, steps without a saga, and steps that a deployment changes."""

from contextlib import nullcontext
from decimal import Decimal
from typing import Any

import httpx
import pytest
from services import Service, done
from signatures import as_coordinator
from support import COORDINATOR, Counter, commit_one_of_two
from test_sagas import CALLER, FRAMEWORKS, ONE, Booking

from assent import Assent, SagaCancelledError, optional
from assent._saga.steps import steps


@ONE
def test_saga_repeats_an_optional_call_that_changed_nothing(service: Service, counter: Counter) -> None:
    booking = Booking(service, counter)
    with CALLER.saga("trip") as saga, optional():
        booking.in_step = lambda: 1 / 0
        assert booking.call(saga.http, "a").status_code == 500
        booking.in_step = dict
        booking.call(saga.http, "a").raise_for_status()
    assert counter.values() == [1, 0]


@ONE
def test_optional_call_that_fails_after_a_step_cancels(service: Service, counter: Counter) -> None:
    booking = Booking(service, counter)
    with pytest.raises(SagaCancelledError, match="left a step"), CALLER.saga("trip") as saga, optional():
        booking.call(saga.http, "a", "b")
    assert (booking.await_undone(), counter.values()) == ("aA", [101, 0])


@ONE
@pytest.mark.parametrize("arrives", [False, True])
def test_error_of_a_gateway_cancels_only_if_it_hides_a_step(service: Service, counter: Counter, arrives: bool) -> None:
    class Gateway(httpx.HTTPTransport):
        def handle_request(self, request: httpx.Request) -> httpx.Response:
            if not request.url.path.endswith("/plain"):
                return super().handle_request(request)
            if arrives:
                super().handle_request(request).close()
            return httpx.Response(503)

    booking = Booking(service, counter)
    outcome = pytest.raises(SagaCancelledError, match="has not seen") if arrives else nullcontext()
    with outcome, Assent(COORDINATOR, transport=Gateway).saga("trip") as saga, optional():
        booking.call(saga.http, "a")
    if arrives:
        booking.await_undone()
    assert counter.values() == [101 if arrives else 0, 0]


@FRAMEWORKS
def test_local_step_commits_alone_or_with_its_branch_unless_the_caller_withholds_a_saga(
    service: Service, counter: Counter, http: httpx.Client
) -> None:
    booking = Booking(service, counter, outside="local")
    assert booking.call(http, "a", "a").json() == {"results": ["A", "A"]}
    commit_one_of_two(CALLER, lambda http: service.call(http, booking.work("a")))
    for headers in ({"Assent-Call": "unpropagated"}, {"Long-Running-Action": "foreign"}):
        assert http.post(f"{service.url}/plain", headers=headers).status_code == 428
    booking.in_step = lambda: 1 / 0
    assert booking.call(http, "a").status_code == 500
    assert (counter.values(), booking.links()) == ([3, 0], [])


@ONE
def test_record_with_a_renamed_parameter_stays_until_a_release_reads_it(
    service: Service, counter: Counter, http: httpx.Client
) -> None:
    refunds: list[object] = []
    releases: list[Any] = [lambda price: None, lambda amount=0: None]

    def refund_either(amount: int = 0, price: Decimal | None = None) -> None:
        refunds.append(price or amount)

    records = Booking(service, counter)
    del steps["alpha", counter.id]
    step = service.assent.step(counter.id)(releases[0])
    step.compensation(lambda price: None)
    saga = {"Long-Running-Action": http.post(f"{COORDINATOR}/lra-coordinator/start").text}
    service.work = lambda: done(step(Decimal("0.10")))
    http.post(f"{service.url}/plain", headers=saga).raise_for_status()
    [link] = records.links()

    step = service.assent.step(counter.id)(releases[1])
    step.compensation(lambda amount=0: refunds.append(amount))
    response = http.put(f"{link}/compensate", headers=saga, auth=as_coordinator)
    assert (response.status_code, records.links()) == (500, [link])
    assert "['price'], but not `amount`" in response.text

    step.compensation(refund_either)
    assert response.headers["Assent-Callback"] == "failed"
    assert (
        http.put(f"{link}/compensate", headers=saga, auth=as_coordinator).raise_for_status().headers["Assent-Callback"]
        == "done"
    )
    assert (refunds, records.links()) == ([Decimal("0.10")], [])
    http.put(f"{saga['Long-Running-Action']}/cancel")
