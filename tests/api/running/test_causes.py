"""The line of the user's code behind a divergence, and the claims that its state breaks."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.api.running import replay
from quorate.api.running.causes import cause_of
from quorate.tests.cli.specs import edited, write

pytestmark = pytest.mark.slow

SPEC = '''
from quorate.language import Spec, invariant, request


class Seats(Spec):
    sold: int = 0
    open: bool = True
    most: int = 1

    @request
    def sell(self) -> None:
        if self.sold < self.most:
            self.sold += 1

    @invariant
    def never_oversold(self) -> bool:
        """No more seats are sold than there are."""
        return self.sold <= self.most
'''
CODE = """
import asyncio


class Office:
    sold, open = 0, True

    def log(self):
        pass

    async def sell(self):
        self.log()
        await asyncio.sleep(0)
        if self.sold < 1:
            self.sold += 1
        self.log()
"""
ADAPTER = """
from office import Office
from quorate.harness import Control


class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()


class Session:
    def __init__(self):
        self.office = Office()

    async def apply(self, label, before, after):
        self.prepare()
        await self.office.sell()

    def prepare(self):
        self.open = True

    def project(self):
        return {"sold": self.office.sold, "open": self.office.open}

    def close(self):
        pass
"""


@pytest.mark.parametrize(
    ("change", "text", "broken"),
    [
        (("< 1", "< 2"), "if self.sold < 2:", [("never_oversold", ("most",))]),
        (("< 1", "< 0"), "if self.sold < 0:", []),
        (("pass", "self.open = False"), "self.open = False", []),
        (("pass", "raise KeyError(1)"), "raise KeyError(1)", []),
    ],
    ids=["a wrong write", "no write", "in a helper", "an exception"],
)
def test_a_divergence_has_the_users_line(quorate, tmp_path, change, text, broken):
    write(tmp_path, "office.py", edited(CODE, change))
    against = f"{write(tmp_path, 'adapter.py', ADAPTER)}:Adapter"
    ran = quorate("conform", write(tmp_path, "seats.py", SPEC), "--against", against, "--json", "-")
    loaded = replay.load(Path(ran.json["groups"][0]["trace"]), anywhere=True)
    cause = cause_of(loaded.model, against, loaded.instance, loaded.trace)
    assert (Path(cause.line.file).name, cause.line.text) == ("office.py", text)
    assert [(one.name, one.assumed) for one in cause.broken] == broken
    assert all(one.text == "No more seats are sold than there are." for one in cause.broken)


def test_code_that_follows_a_flawed_design_errs_where_the_flaw_acts(quorate, tmp_path):
    flawed = edited(
        SPEC,
        ("invariant, request", "flaw, invariant, request"),
        ("    most:", '    closes: bool = flaw("it closes after each sale")\n    most:'),
        ("self.sold += 1", "self.sold += 1\n            self.open = not self.closes"),
        ("self.most:", "self.most or not self.open:"),
    )
    code = edited(CODE, ("< 1:", "< 1 or not self.open:"), ("pass", "self.open = not self.sold"))
    write(tmp_path, "office.py", code)
    against = f"{write(tmp_path, 'adapter.py', ADAPTER)}:Adapter"
    quorate("check", write(tmp_path, "seats.py", flawed), "--flaw", "closes")
    loaded = replay.load(next(Path().rglob("*.itf.json")), anywhere=True)
    cause = cause_of(loaded.model, against, loaded.instance, loaded.trace)
    assert (len(cause.steps), cause.line.text) == (2, "self.open = not self.sold")


FORMS = """
from enum import Enum
from quorate.language import *

Mode = Enum("Mode", "A B")

class Forms(Spec):
    mode: Mode = Mode.A
    seen: set[int] = set()
    table: dict[int, int] = {}
    n: int = 0

    @request
    def go(self) -> None:
        self.mode, self.seen, self.table[0], self.n = Mode.B, {0}, 1, 1

    @invariant
    def fine(self) -> bool:
        known = self.mode in (Mode.A, Mode.B) and (not self.seen or self.seen == {0})
        return known and all(one == self.n for one in self.table.values())

    @step_property
    def grows(self, after) -> bool:
        return after.n >= self.n
"""
SHOWS = """
from enum import Enum
from quorate.harness import IGNORE, Control

class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws): return Adapter()
    def begin(self, initial): self.state = {{**initial, **{}}}
    def apply(self, label, before, after): self.state = {{**after, **{}}}
    def project(self): return self.state
    def close(self): pass
"""


@pytest.mark.parametrize(
    ("first", "then", "broken"),
    [
        ("{}", "dict(mode=Enum('Mode', 'A B').B)", []),
        ("{}", "dict(seen=[0])", []),
        ("dict(n=-1)", "{}", []),
        ("{}", "dict(seen={7})", [("fine", ())]),
        ("{}", "dict(table={0: IGNORE}, n=2)", [("fine", ("table",))]),
    ],
    ids=["another class", "a list for a set", "no step yet", "a new value", "a hidden part"],
)
def test_the_code_violates_only_what_its_own_values_do(quorate, tmp_path, first, then, broken):
    against = f"{write(tmp_path, 'shows.py', SHOWS.format(first, then))}:Adapter"
    spec = write(tmp_path, "forms.py", FORMS)
    ran = quorate("conform", spec, "--against", against, "--json", "-")
    loaded = replay.load(Path(ran.json["groups"][0]["trace"]), anywhere=True)
    cause = cause_of(loaded.model, against, loaded.instance, loaded.trace)
    assert [(one.name, one.assumed) for one in cause.broken] == broken
