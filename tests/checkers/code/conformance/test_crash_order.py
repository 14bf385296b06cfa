"""The order of crashes on a real server."""

import pytest

from quorate.api import conform
from quorate.harness import Control, Host
from quorate.language import Spec, crash, invariant, request, require
from quorate.tests.depth import when_deep
from quorate.tests.harness.servers.fixtures import intercepted, redis_database

__all__ = ["intercepted", "redis_database"]

redis = pytest.importorskip("redis")
pytestmark = pytest.mark.usefixtures("intercepted", "replay_names_no_cause")


class Till(Spec):
    paid: int = 0
    booked: int = 0

    @request
    def pay(self, is_large: bool) -> None:
        require(self.booked == 0)
        self.paid = 2 if is_large else 1
        self.booked = self.paid

    @request
    def clear(self) -> None:
        require(self.booked > 0)
        self.paid = 0
        self.booked = 0

    @crash
    def reboot(self) -> None:
        """All state is in the database."""

    @invariant
    def large_payments_are_booked(self) -> bool:
        return self.paid < 2 or self.booked == 2


class Adapter:
    control = Control.SCHEDULED
    lost_answers = False

    def __init__(self, client, order):
        self.client = client
        self.order = order

    def start(self, parameters, flaws):
        return self

    def apply(self, label, before, after):
        if label.action == "reboot":
            Host("till").crash()
            return
        with Host("till"):
            if label.action == "clear" or not self.order:
                self.client.mset(dict(after))
            else:
                for name in self.order:
                    self.client.set(name, after[name])

    def project(self):
        return {name: int(self.client.get(name) or 0) for name in ("paid", "booked")}

    def close(self):
        pass


def run(url, order=(), workers=1):
    with redis.Redis.from_url(url) as client:
        adapter = Adapter(client, order)
        return conform(Till, against=adapter, stages=["transitions", "crashes"], workers=workers)


@pytest.mark.slow
@pytest.mark.parametrize("workers", [1, *when_deep(2)])
def test_a_harmless_half_is_followed_by_other_arguments(redis_database, monkeypatch, workers):
    monkeypatch.setenv("QUORATE_COUNTS", "")
    found = run(redis_database, ("paid", "booked"), workers)
    assert found.status == 1, str(found)
    assert "`paid` is already 2" in found.reason
