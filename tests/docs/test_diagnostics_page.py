"""The manual lists every code of an error, and each is given for the mistake that it names."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.language import SpecErrors
from quorate.language.base.diagnostics import Code
from quorate.tests.docs.diagnostic_examples import EXAMPLES, HEAD

PAGE = (Path(__file__).parents[2] / "docs/reference/semantics.md").read_text(encoding="utf-8")


def test_every_code_has_its_row() -> None:
    listed = re.findall(r"^\| (Q\d+) \|", PAGE, re.MULTILINE)
    assert listed == [code.value for code in Code]
    not_of_the_compiler = {"Q102", "Q103", "Q104", "Q303", "Q601", "Q602"}
    assert {*listed} - EXAMPLES.keys() == not_of_the_compiler


@pytest.mark.slow
@pytest.mark.parametrize("code", EXAMPLES)
def test_the_first_example_is_wrong_and_the_second_right(code: str, tmp_path: Path) -> None:
    wrong, right = EXAMPLES[code]
    found: list[set[str]] = []
    for name, text in (("wrong", wrong), ("right", right)):
        file = tmp_path / f"{name}_{code}.py"
        file.write_text(f"{HEAD}\n{text}", encoding="utf-8")
        try:
            build(find(f"{file}:Example"), {"nodes": 2}, ())
            found.append(set())
        except SpecErrors as errors:
            found.append({one.code.value for one in errors.diagnostics})
    assert found == [{code}, set()]
