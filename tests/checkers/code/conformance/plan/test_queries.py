"""Queries at the end of a case show damage that `project` leaves out."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write

__all__ = ["intercepted_once", "own_imports", "quorate"]

SPEC = """
from quorate.language import *

class Album(Spec):
    photos: Nodes = parameter(2)
    listed: set[Node] = set()

    @request
    def add(self, photo: Node) -> None:
        self.listed.add(photo)

    @request
    def drop(self, photo: Node) -> None:
        self.listed.discard(photo)

    @request
    def view(self, photo: Node) -> str:
        return "picture" if photo in self.listed else "missing"

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def few(self) -> bool:
        return len(self.listed) <= len(self.photos)
"""
ADAPTER = """
from gallery import Gallery
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = True

    def setup(self):
        self.index, self.files = set(), set()

    @host(crash="reboot")
    def gallery(self):
        return Gallery(self.index, self.files)

    async def add(self, photo):
        await self.gallery.add(photo)

    async def drop(self, photo):
        await self.gallery.drop(photo)

    def view(self, photo):
        return self.gallery.view(photo)

    def project(self):
        return dict(listed=set(self.index))
"""
RIGHT = """
import asyncio

async def stored(change, photo):
    await asyncio.sleep(0.001)
    change(photo)

class Gallery:
    def __init__(self, index, files):
        self.index, self.files = index, files
        self.lock = asyncio.Lock()

    async def add(self, photo):
        async with self.lock:
            await stored(self.files.add, photo)
            await stored(self.index.add, photo)

    async def drop(self, photo):
        async with self.lock:
            await stored(self.index.discard, photo)
            await stored(self.files.discard, photo)

    def view(self, photo):
        if photo not in self.index:
            return "missing"
        return "picture" if photo in self.files else "broken"
"""
INDEX_FIRST = RIGHT.replace(
    "files.add, photo)\n            await stored(self.index.add",
    "index.add, photo)\n            await stored(self.files.add",
)
LATE_REMOVAL = RIGHT.replace(
    "    await stored(self.files.discard", "await stored(self.files.discard"
)
CODE = "album.py", "--against", "adapter.py:Adapter", "--workers", 1


@pytest.fixture
def conform(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "")

    def run(code, stages):
        for name, text in {"album.py": SPEC, "adapter.py": ADAPTER, "gallery.py": code}.items():
            write(Path(), name, text)
        return quorate("conform", *CODE, "--stages", f"transitions,{stages}", "--json", "-")

    return run


@pytest.mark.slow
def test_right_code_answers_all_queries(conform):
    assert conform(RIGHT, "crashes,overlaps").status == 0


@pytest.mark.parametrize(
    ("code", "stage"),
    [(INDEX_FIRST, "crashes"), pytest.param(LATE_REMOVAL, "overlaps", marks=pytest.mark.slow)],
    ids=["crash", "race"],
)
def test_a_query_shows_a_listed_photo_without_its_file(conform, quorate, code, stage):
    ran = conform(code, stage)
    assert (ran.status, ran.json["stage"]) == (1, stage)
    (trace,) = Path().rglob("*.itf.json")
    assert '"queries"' in trace.read_text()
    replay = "replay", trace, "--against", "adapter.py:Adapter", "--fixed"
    assert quorate(*replay).status == 1
    write(Path(), "gallery.py", RIGHT)
    assert quorate(*replay).status == 0


@pytest.mark.slow
def test_a_result_that_is_always_wrong_is_blamed_on_no_crash(conform):
    ran = conform(RIGHT.replace('"picture" if', '"image" if'), "crashes")
    assert (ran.status, ran.json["stage"]) == (1, "transitions")


STACK = {
    "album.py": """
from quorate.language import *

class Stack(Spec):
    count: int = 0

    @request
    def put(self) -> None:
        self.count = min(self.count + 1, 2)

    @request
    def take(self) -> None:
        require(self.count > 0)
        self.count -= 1

    @request
    def peek(self) -> str:
        require(self.count > 0)
        return "item"

    @invariant
    def few(self) -> bool:
        return self.count <= 2
""",
    "stacks.py": """
import asyncio, collections

class Stacks:
    def __init__(self):
        self.items = collections.defaultdict(list)

    async def put(self, key):
        await asyncio.sleep(0.001)
        self.items[key] = [*self.items[key], "item"][:2]

    async def take(self, key):
        await asyncio.sleep(0.001)
        return self.items[key] and self.items[key].pop()

    def peek(self, key):
        return self.items[key][0]
""",
    "adapter.py": """
from stacks import Stacks
from quorate.harness import StepRefused
from quorate.harness.system import System, current_key, host

class Adapter(System):
    concurrent = True
    shared_steps = ()
    trusted = ("peek",)

    @host
    def stacks(self):
        return Stacks()

    async def put(self):
        await self.stacks.put(current_key())

    async def take(self):
        if not await self.stacks.take(current_key()):
            raise StepRefused

    def peek(self):
        return self.stacks.peek(current_key())

    def project(self):
        return dict(count=len(self.stacks.items[current_key()]))
""",
}


@pytest.mark.slow
def test_a_query_is_not_asked_if_another_key_has_taken_the_step_that_allows_it(conform, quorate):
    for name, text in STACK.items():
        write(Path(), name, text)
    ran = quorate("conform", *CODE, "--stages", "transitions,overlaps", "--json", "-")
    assert (ran.status, ran.json["overlaps"]["schedules"] > 0) == (0, True)


SALE = {
    "album.py": """
from quorate.language import *

class Sale(Spec):
    is_sold: bool = False
    is_billed: bool = False
    is_up: bool = True

    @request
    def sell(self) -> None:
        self.is_sold = True
        self.is_billed = self.is_billed or self.is_up

    @request
    def status(self) -> bool:
        return self.is_sold

    @crash
    def crash_billing(self) -> None:
        require(self.is_up)
        self.is_up = False

    @restart
    def restart_billing(self) -> None:
        require(not self.is_up)
        self.is_up = True

    @invariant
    def billed_only_if_sold(self) -> bool:
        return self.is_sold or not self.is_billed
""",
    "shops.py": """
import asyncio

class Billing:
    def __init__(self, disk):
        self.disk = disk

    async def bill(self):
        await asyncio.sleep(0.001)
        self.disk.add("bill")

class Shop:
    def __init__(self, billing):
        self.billing = billing
        self.is_sold = False

    async def sell(self):
        self.is_sold = True
        if self.billing:
            await self.billing.bill()
""",
    "adapter.py": """
from shops import Billing, Shop
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = False

    def setup(self):
        self.disk = set()
        self.shop = Shop(self.billing)

    @host(crash="crash_billing", restart="restart_billing")
    def billing(self):
        return Billing(self.disk)

    async def sell(self):
        await self.shop.sell()

    def status(self):
        return self.shop.is_sold

    def project(self):
        return dict(is_sold=self.shop.is_sold, is_billed=bool(self.disk), is_up=bool(self.billing))
""",
}


def test_a_query_may_show_what_a_caller_has_stored_before_its_callee_crashed(conform, quorate):
    for name, text in SALE.items():
        write(Path(), name, text)
    ran = quorate("conform", *CODE, "--stages", "transitions,crashes", "--json", "-")
    assert (ran.json["stage"], "crashes inside steps" in ran.json["tried"]) == (None, True), ran
