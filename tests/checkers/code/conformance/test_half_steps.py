"""A step of the spec may stand for half of another, but a request that nobody has made cannot."""

import re
from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import when_deep

__all__ = ["intercepted_once", "own_imports", "quorate"]

pytestmark = pytest.mark.usefixtures("no_lines_are_blamed")
SEAT = """
import asyncio

from quorate.harness import Control
from quorate.harness.adapter import TornStep
from quorate.language import Spec, action, crash, request, require

class Seat(Spec):
    waits: bool = True
    sits: bool = False

    @request
    def promote(self) -> None:
        require(self.waits)
        self.waits, self.sits = False, True

    @KIND
    def leave(self) -> None:
        require(self.waits)
        self.waits = False

    @crash
    def reboot(self) -> None:
        pass

class Service:
    def __init__(self, rows):
        self.rows = rows

    async def leave(self):
        await asyncio.sleep(0.001)
        self.rows["waits"] = False

    async def promote(self):
        await self.leave()
        await asyncio.sleep(0.001)
        self.rows["sits"] = True

class Awaits:
    control = Control.SCHEDULED

    def __init__(self):
        self.service = Service({"waits": True, "sits": False})

    def start(self, parameters, flaws):
        return type(self)()

    async def apply(self, label, before, after):
        if label.action == "reboot":
            self.service = Service(self.service.rows)
        else:
            await getattr(self.service, label.action)()

    def project(self):
        return dict(self.service.rows)

    def close(self): ...

class Tears(Awaits):
    control = Control.IN_PROCESS

    def apply(self, label, before, after):
        self.last, self.before = label.action, self.project()
        if label.action != "reboot":
            self.service.rows.update(waits=False, sits=label.action == "promote")

    def tears(self, crashes):
        half, whole = {"waits": False, "sits": False}, ((self.before,), (self.project(),))
        return [TornStep("service", "sits", (), half, *whole)] * (self.last == "promote")
"""


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "status"), [("request", 1), ("action", 0)])
@pytest.mark.parametrize(
    ("code", "stage", "divergence"),
    [
        ("Awaits", "crashes", ("state_mismatch", "promote", 3)),
        ("Tears", "transitions", ("unexpected_effect", "promote", 2)),
    ],
)
def test_only_a_step_that_needs_no_client_excuses_half_a_step(
    quorate, code, stage, divergence, kind, status
):
    Path("seat.py").write_text(SEAT.replace("KIND", kind))
    against = "--against", f"seat.py:{code}"
    ran = quorate("conform", "seat.py", *against, "--stages", stage, "--workers", 1, "--json", "-")
    assert (ran.status, len(ran.json["groups"])) == (status, status), ran.out
    if status:
        (group,) = ran.json["groups"]
        assert (ran.divergence, ran.json["stage"]) == (divergence, stage)
        assert group["diff"][2:] == ["@@ sits @@", "- True", "+ False"]
        assert ("half done" if code == "Awaits" else "no crash") in group["reason"]
        assert quorate("replay", "quorate-traces", *against).status == 1


SHOP = """
import asyncio

from quorate.harness import Control
from quorate.language import Spec, crash, deliver, invariant, request, require, within

class Shop(Spec):
    asked: int = 0
    told: int = 0
    paid: bool = False
    audited: bool = False
    outbox: set[bool] = set()
    network: set[bool] = set()

    @request
    def buy(self) -> None:
        within(self.asked < 2, "more requests")
        self.asked += 1
        if not self.paid:
            self.paid = self.audited = True
            self.outbox.add(True)
            self.network.add(True)
        self.told += 1

    @deliver
    def ship(self, order: bool) -> None:
        require(order in self.network)
        self.network.remove(order)

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def audits_are_true(self) -> bool:
        return self.paid or not self.audited

WRITES = {"paid": True, "audited": True, "outbox": {True}, "network": {True}}
LATE, BY_HANDLER = LAST

class Service:
    def __init__(self, rows):
        self.rows = rows

    async def buy(self):
        await asyncio.sleep(0.001)
        if is_new := not self.rows["paid"]:
            self.rows.update({key: one for key, one in WRITES.items() if key != LATE})
            await asyncio.sleep(0.001)
            self.rows.update({} if BY_HANDLER else WRITES)
        return is_new

async def handle(rows, service):
    if await service.buy():
        rows.update(WRITES)

class Counts:
    control = Control.SCHEDULED

    def __init__(self):
        self.rows = {"paid": False, "audited": False, "outbox": set(), "network": set()}
        self.service, self.asked, self.told = Service(self.rows), 0, 0

    def start(self, parameters, flaws):
        return Counts()

    async def apply(self, label, before, after):
        if label.action == "buy":
            self.asked += 1
            await handle(self.rows, self.service)
            self.told += 1
        elif label.action == "ship":
            self.rows["network"] = set()
        else:
            self.service = Service(self.rows)

    def project(self):
        return {**self.rows, "asked": self.asked, "told": self.told}

    def close(self): ...
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("late", "by_handler"),
    [("audited", False), *when_deep(("network", False), ("paid", True))],
)
def test_a_lost_write_is_named_but_no_lost_message_and_no_count(quorate, late, by_handler):
    Path("shop.py").write_text(SHOP.replace("LAST", repr((late, by_handler))))
    options = "--against", "shop.py:Counts", "--stages", "crashes", "--workers", 1
    ran = quorate("conform", "shop.py", *options)
    named = re.findall(r"`(\w+)`\s+in\s+buy", ran.out.partition("Remove the cause")[0])
    assert (ran.status, named) == ((0, []) if late == "network" else (3, [late])), ran.out


@pytest.mark.slow
def test_a_lost_entry_of_an_outbox_fails_if_another_variable_is_the_network(quorate):
    Path("shop.py").write_text(SHOP.replace("LAST", repr(("outbox", False))))
    options = "--against", "shop.py:Counts", "--stages", "crashes", "--workers", 1
    ran = quorate("conform", "shop.py", *options, "--json", "-")
    assert ran.status == 1, ran.out
    assert ran.divergence == ("state_mismatch", "buy", 3)
    assert ran.json["groups"][0]["diff"][2:] == ["@@ outbox @@", "- True"]


STATEMENTS = """
class Service(Service):
    async def promote(self):
        for writes in [{}, {}, {}, {}, {}, {"waits": False}, {"sits": True}]:
            await asyncio.sleep(0.001)
            self.rows.update(writes)
"""


BY_ARGUMENT = """
class Shop(Shop):
    @request
    def buy(self, order: bool) -> None:
        require(order and not self.paid)
        self.paid = True
        self.network.add(order)

WRITES = {"paid": True, "network": {True}}

class Counts(Counts):
    def project(self):
        return {**self.rows, "asked": 0, "told": 0}
"""


LOOP = SEAT.replace("KIND", "request") + STATEMENTS, "Seat", "Awaits", "sits"
SENDS_ITS_ARGUMENT = SHOP.replace("LAST", "'paid', False") + BY_ARGUMENT, "Shop", "Counts", "paid"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "spec", "code", "lost"),
    [
        pytest.param(*LOOP, id="in the last round of a loop"),
        *when_deep(pytest.param(*SENDS_ITS_ARGUMENT, id="after a request has sent its argument")),
    ],
)
def test_a_late_write_is_found(quorate, text, spec, code, lost):
    Path("late.py").write_text(text)
    options = "--against", f"late.py:{code}", "--stages", "crashes", "--workers", 1
    ran = quorate("conform", f"late.py:{spec}", *options, "--json", "-")
    assert ran.status == 1, ran.out
    assert ran.json["groups"][0]["diff"][2:] == [f"@@ {lost} @@", "- True", "+ False"]
