"""Each change that `mutate` shows is made in the file, which is then checked afresh.

With `QUORATE_TLC=tla2tools.jar`, TLC checks it too.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from quorate import api
from quorate.checkers.result import Verdict
from quorate.checkers.specs.mutation.judging import MutantVerdict
from quorate.language.base.diagnostics import SpecErrors
from quorate.support.errors import UsageError
from quorate.tests.cli.tlc.test_against_tlc import tlc, with_tlc
from quorate.tests.depth import sample

from .modules import CASES, write_case

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def _in_own_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@contextmanager
def applied(mutant: MutantVerdict) -> Iterator[None]:
    change = mutant.change
    file = Path(change.file)
    text = file.read_text()
    *before, rest = text.split("\n", change.line - 1)
    assert rest.startswith(f"{change.old}\n")
    file.write_text("\n".join([*before, change.new + rest.removeprefix(change.old)]))
    if change.then:
        program, command, module = shlex.split(change.then)
        assert (program, command) == ("quorate", "translate")
        api.translate(module)
    yield
    file.write_text(text)


def checked(**options):
    return api.check("M.tla", engine="python", max_states=500, **options).evidence.result


def states_of(mutant: MutantVerdict) -> int | None:
    said = re.match(r"([\d,]+) states?, not", mutant.hint)
    return int(said[1].replace(",", "")) if said else None


def require_same(mutant: MutantVerdict, original) -> None:
    try:
        fresh = checked()
    except (SpecErrors, UsageError):
        assert mutant.is_invalid
        return
    if mutant.is_invalid:
        failed = {violation.property for violation in fresh.violations}
        assert failed
        assert failed <= {"bounds", *mutant.claims}
    elif mutant.noticed:
        first = {violation.property for violation in fresh.violations}
        assert first
        assert first <= {"bounds", *mutant.noticed, *mutant.claims}
        for later in set(mutant.noticed) - first - set(mutant.claims):
            assert checked(properties=[later]).violations
    elif mutant.is_undecided:
        assert fresh.verdict is Verdict.INCONCLUSIVE
    else:
        assert fresh.verdict is Verdict.HOLDS
        assert fresh.distinct_states == (states_of(mutant) or original.distinct_states)
        if mutant.outcome == "without effect":
            assert fresh.search.levels == original.search.levels


@pytest.mark.parametrize("name", CASES)
def test_a_changed_file_has_the_verdict_of_its_mutant(name):
    write_case(name)
    original = checked()
    mutants = api.mutate("M.tla", workers=1).evidence.mutants
    assert {"noticed", "survives", "without effect"} <= {mutant.outcome for mutant in mutants}
    for mutant in mutants:
        with applied(mutant):
            require_same(mutant, original)


@with_tlc
@pytest.mark.parametrize("name", ["vote", "queue", "translated"])
def test_tlc_agrees(name):
    write_case(name)
    mutants = api.mutate("M.tla", workers=1).evidence.mutants
    for mutant in sample((mutant for mutant in mutants if not mutant.is_undecided), 4):
        with applied(mutant):
            ran = tlc(["M.tla"])
        is_empty = "0 distinct states generated" in ran.stdout
        fails = bool(mutant.noticed) or mutant.is_invalid
        assert bool(ran.returncode or is_empty) == fails, (mutant, ran.stdout)
        assert "Parsing or semantic analysis failed" not in ran.stdout
        if states := states_of(mutant):
            assert f" {states} distinct states found" in ran.stdout
