"""The skill file for coding assistants, and the command that prints the manual."""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pytest
from ruamel.yaml import YAML

from quorate.cli.commands.table import load_command
from quorate.cli.manual import expanded
from quorate.cli.scaffolding.project import TEMPLATE
from quorate.tests.cli.conftest import Quorate, own_imports, quorate
from quorate.tests.docs import test_pages
from quorate.tests.docs.test_pages import BLOCK, DOCS

__all__ = ["own_imports", "quorate"]

SOURCE = TEMPLATE / "skill.md"
TEXT = SOURCE.read_text(encoding="utf-8")
SKILL = Path(".agents/skills/quorate/SKILL.md")
SHOP = """\
import sqlite3


class SoldOut(Exception):
    pass


class Shop:
    def __init__(self, folder, bank, stock):
        self.bank = bank
        self.stock = stock
        self.db = sqlite3.connect(folder / "shop.db", isolation_level=None)
        self.db.execute("CREATE TABLE IF NOT EXISTS sales (buyer TEXT)")

    def buyers(self):
        return [buyer for (buyer,) in self.db.execute("SELECT buyer FROM sales")]

    async def buy(self, buyer):
        if len(self.buyers()) >= self.stock:
            raise SoldOut
        await self.bank.verify(buyer)
        self.db.execute("INSERT INTO sales VALUES (?)", [buyer])
"""


def files_here() -> set[Path]:
    return {path for path in Path().rglob("*") if path.is_file()}


def write_files_of_the_skill(*names: str) -> None:
    texts = dict(test_pages.files(str(SOURCE)))
    for name in names:
        test_pages.write(name, texts[name])


def test_the_skill_is_short_and_has_the_front_matter_of_its_format() -> None:
    assert len(TEXT.split()) <= 1500
    before, front, _ = TEXT.split("---\n", 2)
    fields = YAML(typ="safe").load(front)
    assert before == ""
    assert fields.keys() == {"name", "description"}
    assert fields["name"] == SKILL.parent.name
    assert 0 < len(fields["description"]) <= 1024


@pytest.mark.slow
@pytest.mark.usefixtures("shared_interception")
def test_the_examples_are_true(quorate: Quorate, monkeypatch, request) -> None:
    test_pages.write("shop.py", SHOP)
    monkeypatch.setitem(test_pages.PAGES, str(SOURCE), ())
    test_pages.test_a_page_is_true(str(SOURCE), quorate, monkeypatch, request)


@pytest.mark.slow
@pytest.mark.usefixtures("shared_interception")
def test_a_bug_of_the_design_replays_as_the_skill_says(quorate: Quorate) -> None:
    write_files_of_the_skill("pyproject.toml", "specs/sales.py")
    assert quorate("init", "specs/sales.py").status == 0
    write_files_of_the_skill("specs/sales_adapter.py")
    spec = Path("specs/sales.py").read_text(encoding="utf-8")
    test_pages.write("specs/sales.py", spec.replace("< self.stock", "<= self.stock"))
    test_pages.write("shop.py", SHOP.replace(">= self.stock", "> self.stock"))
    assert quorate("check", "sales").status == 1
    ran = quorate("replay", "quorate-traces", "--against", "code", "--fixed")
    assert ran.status == 1
    assert f'"{ran.out.partition(":")[0]}"' in TEXT


def test_the_commands_for_another_language_write_its_test(quorate: Quorate) -> None:
    write_files_of_the_skill("pyproject.toml", "specs/sales.py")
    test_pages.write("go.mod", "module shop\n\ngo 1.19\n")
    (block,) = (text for _, _, kind, text in BLOCK.findall(TEXT) if kind == "sh")
    for line in block.splitlines():
        assert quorate(*shlex.split(line, comments=True)[1:]).status == 0
    assert Path("sales_quorate_test.go").exists()


def test_the_prose_names_commands_and_pages_that_exist(quorate: Quorate) -> None:
    commands = re.findall(r"`quorate (\w+)([^`]*)`", TEXT)
    assert commands
    for name, words in commands:
        load_command(name).make_context(name, words.split())
    pages = re.findall(r"`(reference/[\w-]+)`", TEXT)
    guides = "language from-tla own-raft databases attach-your-code other-languages concepts"
    for page in [*pages, *guides.split()]:
        assert f"`{page}`" in TEXT
        assert quorate("manual", page).status == 0


def test_init_adds_only_the_skill_to_a_project(quorate: Quorate) -> None:
    test_pages.write("service/pyproject.toml", "")
    ran = quorate("init", "service", "--skill")
    assert ran.status == 0
    assert ".claude/skills/" in ran.out
    assert files_here() == {Path("service/pyproject.toml"), "service" / SKILL}
    assert Path("service/pyproject.toml").read_bytes() == b""
    assert ("service" / SKILL).read_text(encoding="utf-8") == TEXT
    again = quorate("init", "service", "--skill")
    assert again.status == 0
    assert "is up to date" in again.out


@pytest.mark.parametrize("own", [TEXT.encode() + b"Our rule.\n", b"\xff"], ids=["edited", "binary"])
def test_a_changed_skill_is_kept(own: bytes, quorate: Quorate) -> None:
    SKILL.parent.mkdir(parents=True)
    SKILL.write_bytes(own)
    ran = quorate("init", "--skill")
    assert (ran.status, SKILL.read_bytes()) == (2, own)
    assert "nothing was written" in ran.err


@pytest.mark.parametrize("words", ["--schema", "--renew", "--nodes go", "--language go", "a.py"])
def test_the_skill_takes_no_other_option(words: str, quorate: Quorate) -> None:
    ran = quorate("init", "--skill", *words.split())
    assert (ran.status, files_here()) == (2, set())
    assert "--skill takes a folder" in ran.err


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "file"),
    [
        ("language", "language.md"),
        ("reference/language", "reference/language.md"),
        ("system", "reference/system.md"),
        ("docs/reference/tla.md", "reference/tla.md"),
        ("../ci.md#settings", "ci.md"),
        ("README", "../README.md"),
        ("../CHANGELOG.md", "../CHANGELOG.md"),
        ("../models/raft/README.md", "../models/raft/README.md"),
        ("examples/tickets", "../examples/tickets/README.md"),
        ("runtime", "../runtime/README.md"),
    ],
)
def test_a_page_is_printed_by_any_of_its_names(name: str, file: str, quorate: Quorate) -> None:
    ran = quorate("manual", name)
    assert (ran.status, ran.out) == (0, expanded((DOCS / file).read_text(encoding="utf-8")))


@pytest.mark.slow
def test_the_index_names_its_folder_and_only_pages_that_can_be_printed(quorate: Quorate) -> None:
    index = quorate("manual").out
    links = re.findall(r"\]\((\S+\.md)[#)]", index)
    assert str(DOCS.resolve()) in index
    assert links
    assert [link for link in links if quorate("manual", link).status] == []


def test_an_unknown_page_gets_a_suggestion(quorate: Quorate) -> None:
    ran = quorate("manual", "strat")
    assert (ran.status, ran.out) == (2, "")
    assert "unknown page 'strat'\n  did you mean 'start'?" in ran.err
    assert quorate("manual", "../pyproject.toml").status == 2
