"""Flask's request hooks."""

from typing import Any

import flask
import pytest
from services import Service
from sqlalchemy import text
from support import Counter

from assent import Assent, TransactionAbortedError


@pytest.mark.only("flask-sqlalchemy")
def test_response_hook_that_commits_leaves_no_write(service: Service, beta: Assent[Any], counter: Counter) -> None:
    def hook(response: Any) -> Any:
        service.source.execute(text(counter.add))
        service.source.commit()
        return response

    async def work() -> None:
        flask.after_this_request(hook)

    with pytest.raises(TransactionAbortedError, match="tried to commit"), beta.transaction() as tx:
        service.call(tx.http, work)
    assert counter.values() == [0, 0]
