"""docs/diagnostics.md: every code is there, and means what its examples show."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from quorate.cli.catalog.registry import find
from quorate.cli.running.instances import build
from quorate.language import SpecErrors
from quorate.language.base.diagnostics import Code

PAGE = (Path(__file__).parents[2] / "docs" / "diagnostics.md").read_text(encoding="utf-8")
SECTIONS = dict(re.findall(r"^### (Q\d+): [^\n]*\n(.*?)(?=^##|\Z)", PAGE, re.DOTALL | re.MULTILINE))
EXAMPLES = {
    code: examples
    for code, text in SECTIONS.items()
    if (examples := re.findall(r"```python\n(.*?)```", text, re.DOTALL))
}


def test_every_code_has_its_section() -> None:
    assert list(SECTIONS) == [code.value for code in Code]
    assert SECTIONS.keys() - EXAMPLES.keys() == {"Q102"}  # what has no source stands in no file


@pytest.mark.parametrize("code", EXAMPLES)
def test_the_first_example_is_wrong_and_the_second_right(code: str, tmp_path: Path) -> None:
    _, head = re.findall(r"<!-- file: (\S+) -->\n```python\n(.*?)```", PAGE, re.DOTALL)[0]
    wrong, right = EXAMPLES[code]
    found: list[set[str]] = []
    for name, text in (("wrong", wrong), ("right", right)):
        file = tmp_path / f"{name}_{code}.py"
        file.write_text(f"{head}\n{text}", encoding="utf-8")
        try:
            build(find(f"{file}:Example"), {"nodes": 2}, ())
            found.append(set())
        except SpecErrors as errors:
            found.append({one.code.value for one in errors.diagnostics})
    assert found == [{code}, set()]
