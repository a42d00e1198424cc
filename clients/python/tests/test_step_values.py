"""The values and instances that a compensation receives."""

import json
from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, date, datetime, time
from decimal import Decimal
from queue import SimpleQueue
from typing import Annotated, Any, assert_type
from uuid import UUID, uuid4

import flask
import pytest
from psycopg_pool import ConnectionPool
from pydantic import AfterValidator, AliasChoices, BaseModel, Field, SecretStr, create_model
from services import DjangoRow, serve_wsgi
from support import BETA, COORDINATOR, Counter, listen

import assent.flask
from assent import Assent, UsageError
from assent._saga.step_values import StepCodec
from assent.psycopg import Psycopg

LISTENER, URL = listen()
POOL: ConnectionPool[Any] = ConnectionPool(BETA, min_size=1, open=False)
CLIENT = Assent(COORDINATOR, participant="values", url=URL, database=Psycopg(POOL))
ORDER = {
    "lines": [{"total": Decimal("0.10")}],
    "times": (datetime(2027, 1, 2, 3, 4, tzinfo=UTC), date(2027, 1, 2), time(3, 4)),
    "items": {7: UUID(int=1)},
    "text": {"$decimal": "1"},
}
undone: SimpleQueue[object] = SimpleQueue()


@pytest.fixture(scope="module", autouse=True)
def server() -> Iterator[None]:
    app = flask.Flask("values")
    assent.flask.install(app)
    with POOL, serve_wsgi(app, LISTENER):
        yield


class Checkout:
    @CLIENT.step("open")
    def open(self, order: Any) -> int:
        if order == "remember":
            self.order = order
        return 7

    @open.compensation
    def void(self, order: Any, result: int) -> None:
        undone.put((type(self), order, result))


class Wallet:
    def __init__(self, currency: str) -> None:
        self.currency = currency

    def charge(self, amount: int) -> int:
        return amount

    def refund(self, result: int) -> None:
        undone.put((result, self.currency))


def compensated(work: Callable[[], object]) -> object:
    with pytest.raises(KeyError), CLIENT.saga("order"):
        work()
        raise KeyError
    return undone.get(timeout=60)


@pytest.mark.parametrize("hint", [None, dict, dict[str, Any]])
@pytest.mark.parametrize("value", [ORDER, {"$uuid": "text"}])
def test_retry_and_compensation_receive_the_original_types(hint: object, value: object) -> None:
    def echo(order: Any) -> Any:
        return order

    def run_twice() -> None:
        assert [step(value), step(value)] == [value, value]

    echo.__annotations__ = {"order": hint, "return": hint} if hint else {}
    step = CLIENT.step("echo", key=lambda: 1)(echo)
    step.compensation(lambda order, result: undone.put((order, result)))
    assert repr(compensated(run_twice)) == repr((value, value))


def test_method_of_a_stateless_class_is_compensated() -> None:
    assert compensated(lambda: assert_type(Checkout().open("a"), int)) == (Checkout, "a", 7)


def test_bound_method_is_compensated_on_its_instance() -> None:
    wallet = Wallet("EUR")
    charge = CLIENT.step("charge")(wallet.charge)
    charge.compensation(wallet.refund)
    assert compensated(lambda: charge(3)) == (3, "EUR")


def test_instance_that_cannot_be_restored_is_rejected_with_the_remedy() -> None:
    class Express(Checkout):
        pass

    stateful = Checkout()
    stateful.order = "earlier"
    for checkout, order in [(stateful, "a"), (Express(), "a"), (Checkout(), "remember")]:
        with pytest.raises(UsageError, match=r"instance\.method"), CLIENT.saga("order"):
            checkout.open(order)


def test_tags_and_instance_of_release_0_0_6_are_read() -> None:
    # Never change this value. Add a test for a new format.
    stored = r"""{"values": {"order": {
        "lines": [{"total": {"$decimal": "0.10"}}],
        "times": {"$tuple": [
            {"$datetime": "2027-01-02 03:04:00+00:00"}, {"$date": "2027-01-02"}, {"$time": "03:04:00"}]},
        "items": {"$dict": {"7": {"$uuid": "00000000-0000-0000-0000-000000000001"}}},
        "text": {"$dict": {"\"$decimal\"": "1"}}
    }}, "sessions": [], "instances": ["self"]}"""
    arguments = StepCodec("open", Checkout.open, ()).read_for(Checkout.void, stored, "7", None, "salt")
    assert (type(arguments["self"]), arguments["order"]) == (Checkout, ORDER)


def test_record_of_a_method_is_read_after_the_step_has_become_a_bound_method() -> None:
    stored = '{"values": {"amount": 3}, "sessions": [], "instances": ["self"]}'
    codec = StepCodec("charge", Wallet("EUR").charge, ())
    assert codec.read_for(lambda amount: None, stored, "3", None, "salt") == {"amount": 3}


def register(name: str, password: Any) -> str:
    return name


def test_record_has_only_a_salted_hash_of_an_argument_that_the_compensation_does_not_take() -> None:
    step = CLIENT.step("register", key=lambda name: name)(register)
    step.compensation(lambda name: undone.put(name))
    with pytest.raises(UsageError, match="with other arguments"), CLIENT.saga("signup"):
        assert [step(name, "hunter2") for name in ("ann", "bob", "ann")] == ["ann", "bob", "ann"]
        with POOL.connection() as db:
            rows = db.execute("select argument_json from assent_saga_step where step_name = 'register'").fetchall()
        step("ann", "hunter3")
    assert [undone.get(timeout=60), undone.get(timeout=60)] == ["bob", "ann"]
    assert "hunter2" not in str(rows)
    assert len({json.loads(record)["hashes"]["password"] for (record,) in rows}) == 2


# Never change these values. Add a test for a new format.
READABLE = '{"values": {"name": "ann", "password": {"pin": 1, "word": "a"}}, "sessions": []}'
HASHED = """{"values": {"name": "ann"}, "sessions": [],
    "hashes": {"password": "8c7d4bd1a21209f55e00bd9fb0a334fe0bba841ccf3e5fd5635bf71623836ee7"}}"""


@pytest.mark.parametrize("stored", [READABLE, HASHED], ids=["release 0.0.8", "release 0.0.9"])
def test_record_is_compared_and_compensated_with_or_without_hashes(stored: str) -> None:
    codec = StepCodec("register", register, ())
    assert codec.matches({"name": "ann", "password": {"word": "a", "pin": 1.0}}, stored, "salt")
    assert not codec.matches({"name": "ann", "password": {"word": "b", "pin": 1}}, stored, "salt")
    assert codec.read_for(lambda name: None, stored, "null", None, "salt") == {"name": "ann"}


@pytest.mark.parametrize("compensation", [lambda password: None, lambda password=None: None])
def test_record_is_unreadable_for_a_later_compensation_that_takes_a_hashed_argument(compensation: Any) -> None:
    with pytest.raises(UsageError, match="only a hash of `password`"):
        StepCodec("register", register, ()).read_for(compensation, HASHED, "null", None, "salt")


def test_later_compensation_runs_if_its_default_equals_the_hashed_argument() -> None:
    default = {"word": "a", "pin": 1}
    codec = StepCodec("register", register, ())
    assert codec.read_for(lambda name, password=default: None, HASHED, "null", None, "salt") == {"name": "ann"}


@pytest.mark.parametrize("stored", [READABLE, HASHED], ids=["release 0.0.8", "release 0.0.9"])
def test_default_does_not_hide_a_renamed_argument(stored: str) -> None:
    codec = StepCodec("register", lambda name, phrase=None: None, ())
    with pytest.raises(UsageError, match="but not `phrase`"):
        codec.read_for(lambda phrase=None: None, stored, "null", None, "salt")


class Charge(BaseModel):
    amount: int
    details: dict[str, Any] = {}
    _fee: int = 0


class TippedCharge(Charge):
    tip: int


def with_fee() -> Charge:
    charge = Charge(amount=1)
    charge._fee = 2
    return charge


def model(**fields: Any) -> Any:
    return create_model("Model", **fields)


def echo_of(hint: object) -> Callable[..., Any]:
    def echo(order: Any) -> Any:
        return order

    echo.__annotations__ = {"order": hint, "return": hint}
    return echo


CENTS = model(amount=(Annotated[int, AfterValidator(lambda amount: amount * 100)], ...))
SECRET = model(token=(SecretStr, ...))
EXCLUDED = model(amount=(int, Field(0, exclude=True)))


@pytest.mark.parametrize(
    ("hint", "value", "message"),
    [
        (CENTS, CENTS(amount=1), "result.amount"),
        (EXCLUDED, EXCLUDED(amount=1), "result.amount"),
        (Charge, with_fee(), "result._fee"),
        (list[Charge], [TippedCharge(amount=1, tip=2)], "result.0"),
        (Charge, {"amount": 1, "tip": 2}, "result.tip"),
        (SECRET, SECRET(token="a"), "result.token"),
        (float, Decimal("0.12345678901234567890"), "changed"),
        (set[int], [1, 1], "changed"),
        (Iterable[int], iter([1]), "changed"),
        (Any, DjangoRow(id="a"), "primary key"),
    ],
)
def test_step_whose_result_would_change_in_storage_rolls_back(
    counter: Counter, hint: object, value: object, message: str
) -> None:
    def produce() -> Any:
        CLIENT.db.execute(counter.add)
        return value

    produce.__annotations__ = {"return": hint}
    step = CLIENT.step("produce")(produce)
    step.compensation(lambda: None)
    with pytest.raises(UsageError, match=message), CLIENT.saga("order"):
        step()
    assert counter.values() == [0, 0]


@pytest.mark.parametrize(
    ("hint", "value", "expected"),
    [
        (Charge, Charge(amount=1, details=ORDER), Charge(amount=1, details=ORDER)),
        (Charge, {"amount": 1}, Charge(amount=1)),
        (Decimal, 0.1, Decimal("0.1")),
        (float, Decimal("0.10"), 0.1),
        (int, "7", 7),
        (list[int], (1, 2), [1, 2]),
        (set[int], {8, 0, 16}, {0, 8, 16}),
        (UUID, UUID(int=10).hex, UUID(int=10)),
        (str, UUID(int=10), str(UUID(int=10))),
    ],
)
def test_value_is_restored_exactly_or_as_its_declared_type(hint: object, value: object, expected: object) -> None:
    codec = StepCodec("echo", echo_of(hint), ())
    assert codec.read_result(codec.write_result(value)) == expected


@pytest.mark.parametrize(
    "hint", [model(total=(int, 0)), model(total=(int, ...)), model(id=(UUID, Field(default_factory=uuid4))), CENTS]
)
def test_record_whose_field_a_release_would_drop_or_change_is_unreadable(hint: Any) -> None:
    with pytest.raises(UsageError, match="cannot read its record"):
        StepCodec("echo", echo_of(list[hint]), ()).read_result('[{"amount": 5}]')


def test_record_is_read_after_a_rename_with_an_alias_and_a_new_field() -> None:
    hint = model(total=(int, Field(0, validation_alias=AliasChoices("total", "amount"))), tip=(int, 0))
    assert StepCodec("echo", echo_of(hint), ()).read_result('{"amount": 5}') == hint(total=5)
