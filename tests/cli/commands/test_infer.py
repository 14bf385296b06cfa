"""`quorate infer`: invariants are printed or written, and wrong input is refused first."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate.tests.cli.conftest import Quorate

pytestmark = pytest.mark.slow

TWO_PHASE = ("infer", "two-phase-commit", "--property", "AC1")


def test_what_is_found_can_be_named_in_a_manifest(quorate: Quorate) -> None:
    ran = quorate(*TWO_PHASE, "--out", "lemmas.py")
    assert (ran.status, ran.err) == (0, "")
    text = Path("lemmas.py").read_text(encoding="utf-8")
    assert "lemmas.py" in ran.out
    names: dict[str, object] = {}
    exec(text, names)
    assert any(name.startswith("lemma_") for name in names)


def test_the_closest_is_shown_with_the_step_that_is_left(quorate: Quorate) -> None:
    ran = quorate(*TWO_PHASE, "--literals", "1", "--variables", "1", "--json", "-")
    assert ran.status == 3
    assert ran.json["engine"] == "induction"
    assert [step["property"] for step in ran.json["unproved"]] == ["AC1"]
    assert Path(ran.json["unproved"][0]["trace"]).is_file()
    assert ran.json["source"].count("@invariant") == len(ran.json["lemmas"])


SHARDS = """
from quorate.language import *

class Shards(Spec):
    ranges: Nodes
    asked: Set[Node] = empty()
    served: Set[Node] = empty()
    done: Set[Node] = empty()

    @action
    def ask(self, shard: Node) -> None:
        self.asked.add(shard)

    @action
    def serve(self, shard: Node) -> None:
        require(shard in self.asked)
        self.served.add(shard)

    @action
    def end(self, shard: Node) -> None:
        require(shard in self.served)
        self.done.add(shard)

    @invariant
    def asked_first(self) -> bool:
        return self.done <= self.asked
"""


def test_awkward_names_are_no_trouble(quorate: Quorate) -> None:
    Path("my-shards.py").write_text(SHARDS, encoding="utf-8")
    ran = quorate("infer", "my-shards.py:Shards", "--set", "ranges=2")
    assert (ran.status, ran.err) == (0, "")
    assert "for range_ in spec.ranges" in ran.out
    assert "Shards of" in ran.out  # no import has a hyphen


def test_only_its_own_files_are_written_anew(quorate: Quorate) -> None:
    Path("shards.py").write_text(SHARDS, encoding="utf-8")
    words = ("infer", "shards.py:Shards", "--set", "ranges=2", "--out")
    ran = quorate(*words, "shards.py")
    assert ran.status == 2
    assert Path("shards.py").read_text(encoding="utf-8") == SHARDS
    assert quorate(*words, "lemmas.py").status == 0
    assert quorate(*words, "lemmas.py").status == 0
    lemmas = Path("lemmas.py").read_text()
    Path("lemmas.py").write_text(f"{lemmas}# mine\n")
    assert "was edited" in quorate(*words, "lemmas.py").err
    Path("lemmas.py").write_text(lemmas)
    Path("manifest.toml").write_text(
        '[model]\nname = "shards"\ntitle = "Shards"\nspec = "shards:Shards"\n'
        '[[properties]]\nname = "lemma"\ntarget = "lemmas:lemma_1"\n'
    )
    assert "the model reads this file" in quorate(*words, "lemmas.py").err


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (("--property", "AC7"), "AC1"),
        (("--property", "all-commit"), "is not an invariant"),
        (("--property", "AC1", "--out", "lemmas.txt"), "*.py"),
        (("--property", "AC1", "--out", "nowhere/lemmas.py"), "does not exist"),
        (("--property", "AC1", "--literals", "0"), "from 1 to 6"),
    ],
)
def test_wrong_input_is_refused(quorate: Quorate, words: tuple[str, ...], said: str) -> None:
    ran = quorate("infer", "two-phase-commit", *words)
    assert ran.status == 2
    assert said in ran.err
    assert list(Path().iterdir()) == []
