"""Versions of a package: installed each by itself, replayed on, and searched."""

from __future__ import annotations

import functools
import json
import os
import zipfile
from pathlib import Path

import pytest

from quorate.api.catalog.releases import packages
from quorate.api.judging.bisection import BisectStepResult, VersionBisection
from quorate.support.errors import UsageError
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.goldens import assert_golden
from quorate.tests.cli.specs import write
from quorate.tests.depth import quick_cases
from quorate.traces.trace import Outcome

SPEC = '''
from typing import Annotated
from quorate.language import Spec, between, flaw, request, require, step_property

class Tally(Spec):
    """Counts to three."""
    skips: bool = flaw("two is left out")
    value: Annotated[int, between(0, 3)] = 0

    @request
    def count(self) -> None:
        require(self.value < 3)
        self.value += 2 if self.skips and self.value == 1 else 1

    @step_property
    def one_by_one(self, after: "Tally") -> bool:
        return after.value <= self.value + 1
'''
ADAPTER = """
import tally
from quorate.harness import Control

class Session:
    def __init__(self, parameters, flaws):
        self.tally = tally.Tally()
    def apply(self, label, before, after):
        print("a library may print")
        self.tally.count()
    def project(self):
        return {"value": self.tally.value}
    def close(self): ...

class Adapter:
    control = Control.IN_PROCESS
    def start(self, parameters, flaws):
        return Session(parameters, flaws)
"""
MANIFEST = """
[model]
name = "tally"
spec = "tally_spec:Tally"
title = "A tally"

[[implementations]]
name = "shop"
adapter = "tally_adapter:Adapter"
package = "tally"
"""
SKIPS = (
    "class Tally:\n    value = 0\n    def count(self): self.value += 2 if self.value == 1 else 1\n"
)
COUNTS = "class Tally:\n    value = 0\n    def count(self): self.value += 1\n"
BREAKS = "class Tally:\n    pass\n"
VERSIONS = functools.cache(packages.versions)  # the index never changes, and pip is slow
PIP = packages._pip
RELEASES = {"0.9": BREAKS, "1.0": COUNTS, "1.1": SKIPS, "1.2": SKIPS, "1.10": COUNTS}


def release(folder: Path, version: str, code: str) -> None:
    """A wheel, as an index would have it."""
    about = f"tally-{version}.dist-info"
    with zipfile.ZipFile(folder / f"tally-{version}-py3-none-any.whl", "w") as wheel:
        wheel.writestr("tally.py", code)
        wheel.writestr(
            f"{about}/METADATA", f"Metadata-Version: 2.1\nName: tally\nVersion: {version}\n"
        )
        wheel.writestr(
            f"{about}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
        )
        wheel.writestr(f"{about}/RECORD", "")


@pytest.fixture(scope="module")
def cache(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The shared installation cache; `wheels` holds the available releases."""
    folder = tmp_path_factory.mktemp("cache")
    (folder / "wheels").mkdir()
    for version, code in RELEASES.items():
        release(folder / "wheels", version, code)
    return folder


def pip(*words: str) -> str:
    """Leave one release to pip, and unpack the others as it would: it takes a second for each."""
    version = words[-1].removeprefix("tally==")
    if words[0] != "install" or version not in RELEASES.keys() - {"1.1"}:
        return PIP(*words)
    file = Path(os.environ["PIP_FIND_LINKS"], f"tally-{version}-py3-none-any.whl")
    with zipfile.ZipFile(file) as wheel:
        wheel.extractall(words[words.index("--target") + 1])
    return ""


@pytest.fixture
def trace(cache: Path, monkeypatch: pytest.MonkeyPatch, quorate: Quorate) -> Path:
    """A counterexample, in a place where the releases are all that pip can find."""
    monkeypatch.setenv("PIP_CONFIG_FILE", "/dev/null")
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    monkeypatch.setenv("PIP_FIND_LINKS", str(cache / "wheels"))
    monkeypatch.setattr("quorate.api.functions.bisect.versions", VERSIONS)
    monkeypatch.setattr(packages, "_pip", pip)
    files = {"tally_spec.py": SPEC, "tally_adapter.py": ADAPTER, "manifest.toml": MANIFEST}
    for name, text in files.items():
        write(Path(), name, text)
    assert quorate("check", "tally_spec.py:Tally", "--flaw", "skips").status == 1
    monkeypatch.setenv("QUORATE_CACHE", str(cache))  # after it: compiled code is kept there too
    (found,) = Path("quorate-traces").iterdir()
    return found


@pytest.mark.slow
def test_a_trace_is_replayed_on_several_versions_in_one_process(
    trace: Path, quorate: Quorate
) -> None:
    bad = quorate("replay", trace, "--against", "shop@1.1", "--json", "-")
    assert (bad.status, bad.ending) == (0, ("reproduced", "implementation", 2))
    assert (bad.replayed["against"], bad.replayed["code"]) == ("shop@1.1", "bad")
    good = quorate("replay", trace, "--against", "shop@1.0", "--json", "-")
    assert (good.status, good.ending) == (1, ("state_mismatch", "implementation", 2))
    assert good.replayed["code"] == "good"
    broken = quorate("replay", trace, "--against", "shop@0.9", "--json", "-")
    assert (broken.status, "has no attribute 'value'" in broken.replayed["reason"]) == (2, True)


@pytest.mark.slow
def test_the_first_bad_and_the_first_good_version_are_named(trace, quorate, request) -> None:
    ran = quorate("bisect", trace, "--package", "tally", "--json", "out.json")
    assert (ran.status, ran.err) == (0, "")
    assert_golden(request, "bisect", ran.out.replace(str(trace), trace.name))
    told = json.loads(Path("out.json").read_text())
    assert (told["first_bad"], told["first_good"], told["monotonic"]) == ("1.1", "1.10", True)
    assert told["versions"]["1.0"] == "state_mismatch"


@pytest.mark.slow
def test_versions_known_to_be_good_and_bad_bound_the_search(trace: Path, quorate: Quorate) -> None:
    words = ("bisect", trace, "--package", "tally", "--json", "-")
    told = quorate(*words, "--good", "1.0", "--bad", "1.2").json
    assert (told["first_bad"], told["first_good"]) == ("1.1", None)
    assert set(told["versions"]) == {"1.0", "1.1", "1.2"}


@quick_cases("words3-tally 1.1 is not good: reproduced")
@pytest.mark.parametrize(
    ("words", "message"),
    [
        (("--package", "tolly"), "did you mean 'tally'?"),
        (("--package", "tally", "--bad", "7.0"), "unknown version '7.0' of tally"),
        (("--package", "tally", "--bad", "1.0"), "tally 1.0 is not bad: state mismatch"),
        (("--package", "tally", "--good", "1.1"), "tally 1.1 is not good: reproduced"),
    ],
)
def test_wrong_input_gets_one_message(
    trace: Path, quorate: Quorate, words: tuple[str, ...], message: str
) -> None:
    ran = quorate("bisect", trace, *words)
    assert (ran.status, message in ran.err) == (2, True), ran.err


@pytest.mark.slow
def test_a_trace_without_steps_or_property_leaves_a_doubt(trace: Path, quorate: Quorate) -> None:
    document = json.loads(trace.read_text())
    del document["states"][1:]
    meta = document["#meta"]
    document["#meta"] = {key: value for key, value in meta.items() if "property" not in key}
    trace.write_text(json.dumps(document))
    told = quorate("bisect", trace, "--package", "tally", "--json", "-").json
    assert "nothing_replayed" in {doubt["kind"] for doubt in told["doubts"]}


@pytest.mark.slow
def test_no_version_is_cleared_if_none_gave_a_result(trace: Path, quorate: Quorate) -> None:
    write(Path(), "tally_adapter.py", ADAPTER.replace('{"value": self.tally.value}', "{}"))
    ran = quorate("bisect", trace, "--package", "tally", "--json", "-")
    assert (ran.status, ran.json["verdict"]) == (3, "inconclusive")
    assert ran.doubts == {"unjudged_version": ["0.9", "1.0", "1.1", "1.2", "1.10"]}


@pytest.mark.slow
def test_a_version_that_pip_does_not_find_is_named(
    trace: Path, quorate: Quorate, cache: Path
) -> None:
    ran = quorate("replay", trace, "--against", "shop@3.0")
    assert (ran.status, "tally==3.0" in ran.err) == (2, True), ran.err
    assert list((cache / "packages").rglob(".new-*")) == []
    with pytest.raises(UsageError, match="is not a version"):
        packages.installed("tally", "../1.0")


def test_a_library_that_is_not_installed_can_be_had_by_version(
    trace: Path, quorate: Quorate
) -> None:
    ran = quorate("replay", trace, "--against", "shop")
    assert ran.status == 2
    assert "No module named 'tally'" in ran.err
    assert "`shop@VERSION` installs one" in ran.err


def search(told: str) -> VersionBisection:
    """A search of versions that are `b`ad, `g`ood, or `?`."""

    def attempt(version: str) -> BisectStepResult:
        bad = {"b": True, "g": False, "?": None}[told[int(version)]]
        return BisectStepResult(bad, Outcome.REPRODUCED, "")

    return VersionBisection(tuple(map(str, range(len(told)))), attempt)


@pytest.mark.parametrize(
    ("told", "first_bad", "first_good"),
    [
        ("ggbbbgg", 2, 5),
        ("bbbbggg", 0, 4),
        ("gggggbb", 5, None),
        ("bbbbbbb", 0, None),
        ("??bbb?g", 2, 6),
        ("gggbggg", 3, 4),
    ],
)
def test_borders_are_found(told: str, first_bad: int, first_good: int | None) -> None:
    found = search(told)
    last = len(told) - 1
    witness = found.any_bad(0, last)
    assert witness is not None
    assert found.first_bad(0, witness) == first_bad
    assert found.first_good(witness, last) == first_good
    assert found.monotonic


def test_it_takes_few_versions() -> None:
    found = search("g" * 500 + "b" * 300 + "g" * 200)
    witness = found.any_bad(0, 999)
    assert witness is not None
    assert (found.first_bad(0, witness), found.first_good(witness, 999)) == (500, 800)
    assert len(found.tried) < 30


def test_no_bad_version_is_found_after_all_were_tried() -> None:
    found = search("gg?ggg")
    assert found.any_bad(0, 5) is None
    assert len(found.tried) == 6


def test_versions_that_alternate_are_noticed() -> None:
    found = search("bgbg")
    for index in range(4):
        found.bad(index)
    assert not found.monotonic


def test_an_interrupt_is_answered_with_what_was_tried(
    trace: Path, quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    attempts = iter([BisectStepResult(False, Outcome.STATE_MISMATCH, "")])

    def attempt(loaded: object, against: str) -> BisectStepResult:
        for one in attempts:
            return one
        raise KeyboardInterrupt

    monkeypatch.setattr("quorate.api.functions.bisect._attempt", attempt)
    ran = quorate("bisect", trace, "--package", "tally", "--json", "-")
    assert (ran.status, ran.err) == (3, "interrupted: inconclusive\n")
    assert (ran.json["verdict"], ran.json["reason"]) == ("inconclusive", "interrupted")
    assert ran.json["versions"] == {"1.10": "state_mismatch"}


def test_an_interrupt_is_answered_before_anything_was_tried(
    trace: Path, quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    def listed(package: str) -> tuple[str, ...]:
        raise KeyboardInterrupt

    monkeypatch.setattr("quorate.api.functions.bisect.versions", listed)
    ran = quorate("bisect", trace, "--package", "tally", "--json", "-")
    assert (ran.status, ran.err) == (3, "interrupted: inconclusive\n")
    assert (ran.json["verdict"], ran.json["reason"]) == ("inconclusive", "interrupted")


def test_a_release_is_bad_if_it_repeats_a_divergence(trace: Path, quorate: Quorate) -> None:
    trace.unlink()
    ran = quorate("conform", "tally_spec.py:Tally", "--against", "shop@1.2", "--cover", "paths")
    assert ran.status == 1, ran
    (divergence,) = trace.parent.glob("*.itf.json")
    ran = quorate("bisect", divergence, "--package", "tally", "--json", "out.json")
    assert (ran.json["first_bad"], ran.json["first_good"]) == ("1.1", "1.10"), ran
    assert ran.json["versions"]["1.1"] == "state_mismatch"
    assert "step 2, count()" in ran.out


@pytest.mark.slow
def test_a_release_that_only_leaves_a_counterexample_is_not_good(trace, quorate) -> None:
    trace.unlink()
    write(Path(), "tally_spec.py", SPEC.replace("self.skips and ", ""))
    assert quorate("check", "tally_spec.py:Tally").status == 1
    (found,) = trace.parent.glob("*.itf.json")
    assert quorate("replay", found, "--fixed", "--against", "shop@1.10").status == 1
    words = ("bisect", found, "--package", "tally", "--bad", "1.2", "--json", "-")
    told = quorate(*words).json
    assert (told["first_bad"], told["first_good"]) == ("1.1", None)
    assert "unjudged_version" in {doubt["kind"] for doubt in told["doubts"]}
    write(Path(), "tally_spec.py", SPEC)
    assert quorate(*words).json["first_good"] == "1.10"
