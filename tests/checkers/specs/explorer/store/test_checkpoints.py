"""A search that is resumed ends as if it had never stopped, however it stopped."""

import errno
import itertools
import json
import os
import shutil
import signal
import tarfile
from contextlib import suppress
from pathlib import Path

import pytest

from quorate.checkers.result import INTERRUPTED, Verdict
from quorate.checkers.specs.explorer import explore
from quorate.checkers.specs.explorer.bfs import search
from quorate.language import Spec, action, instantiate, invariant, require
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.tests.checkers.specs.explorer.bfs.test_search import counts
from quorate.tests.checkers.specs.explorer.store.small import (
    checker,
    facts,
    fast_instances,
    instance,
    plain_result,
    squeeze,
    widened,
)
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.generated.ir.specs import random_spec

KEPT = Path(__file__).parents[4] / "compatibility" / "checkpoints-version-1.tar.xz"


@pytest.mark.slow
@pytest.mark.parametrize("name", fast_instances("batch/chain"))
def test_built_in_instances_in_three_goes(name, monkeypatch, tmp_path):
    plain = plain_result(name)
    checker(name)(checkpoint=tmp_path, max_depth=max(1, plain.depth // 3))
    squeeze(monkeypatch, most=max(64, plain.distinct_states // 20))
    checker(name)(resume=tmp_path, max_states=1 + plain.distinct_states // 2, workers=2)
    assert facts(checker(name)(resume=tmp_path)) == facts(plain)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(6, 300)))
def test_generated_specs_level_by_level(seed, tmp_path):
    subject = widened(random_spec(seed)) if seed % 2 else Instance.from_ir(random_spec(seed))
    options = {"deadlock": seed % 3 == 0, "partial_order": seed % 5 == 0, "witness_traces": True}
    explore(subject, checkpoint=tmp_path, max_depth=1, **options)
    for depth in range(2, 6):
        plain = explore(subject, max_depth=depth, **options)
        resumed = explore(subject, resume=tmp_path, max_depth=depth, **options)
        assert (counts(resumed), resumed.violations) == (counts(plain), plain.violations)
        assert (resumed.properties, resumed.claims.witness_traces) == (
            plain.properties,
            plain.claims.witness_traces,
        )


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGINT, *when_deep(signal.SIGTERM)])
def test_a_signal_saves_the_closed_levels(number, monkeypatch, tmp_path):
    plain = explore(instance(5))
    squeeze(monkeypatch)
    monkeypatch.setattr(search, "_EVERY", -1.0)
    sent = []

    def watch(figures):
        if figures.depth == 7 and not sent:
            sent.append(signal.raise_signal(number))

    before = signal.signal(number, signal.default_int_handler)
    try:
        stopped = explore(instance(5), checkpoint=tmp_path, progress=watch)
        assert signal.getsignal(number) is signal.default_int_handler
    finally:
        signal.signal(number, before)
    assert (stopped.reason, stopped.search.checkpoint) == (INTERRUPTED, str(tmp_path))
    assert json.loads((tmp_path / "checkpoint.json").read_text())["levels"] == 7
    assert facts(explore(instance(5), resume=tmp_path)) == facts(plain)


@pytest.mark.slow
def test_every_moment_of_a_save_leaves_a_checkpoint(monkeypatch, tmp_path):
    """A copy of the folder at a call of the system is what `kill -9` would leave there."""
    plain = plain_result("zab/two-servers")
    folder = tmp_path / "live"
    copies = []
    calls = itertools.count()
    every = by_depth(13, 1)

    def copying(call):
        def run(descriptor, *given):
            if (
                call is write
                and folder.joinpath("states").stat().st_ino == os.fstat(descriptor).st_ino
            ):
                call(descriptor, given[0][: len(given[0]) // 2], given[1])
            if next(calls) % every == 0 and folder.joinpath("checkpoint.json").exists():
                copies.append(shutil.copytree(folder, tmp_path / str(len(copies))))
            return call(descriptor, *given)

        return run

    write = os.pwrite
    with monkeypatch.context() as patch:
        squeeze(patch, disk=False)
        for name in ("pwrite", "fsync", "ftruncate"):
            patch.setattr(os, name, copying(getattr(os, name)))
        checker("zab/two-servers")(checkpoint=folder, checkpoint_every=1e-9)
    assert len(copies) > 8
    for copy in copies[:: by_depth(3, 1)]:
        assert facts(checker("zab/two-servers")(resume=copy)) == facts(plain)


@pytest.mark.slow
def test_a_full_disk_leaves_the_last_checkpoint(monkeypatch, tmp_path, caplog):
    plain = explore(instance(4))
    left = iter(range(5))
    write = os.pwrite

    def filling(descriptor, data, offset):
        if next(left, None) is None:
            write(descriptor, data[:9], offset)
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        return write(descriptor, data, offset)

    explore(instance(4), checkpoint=tmp_path, max_depth=3)
    with monkeypatch.context() as patch:
        patch.setattr(os, "pwrite", filling)
        assert facts(explore(instance(4), resume=tmp_path, checkpoint_every=1e-9)) == facts(plain)
    assert caplog.text.count("the checkpoint was not saved") == 1
    assert json.loads((tmp_path / "checkpoint.json").read_text())["levels"] == 8
    assert facts(explore(instance(4), resume=tmp_path)) == facts(plain)


class Log(Spec):
    """Its list outgrows the first room twice."""

    entries: list[bool] = []  # noqa: RUF012 - a variable

    @action
    def append(self, entry: bool) -> None:
        require(len(self.entries) < 11)
        self.entries.append(entry)

    @invariant
    def short(self) -> bool:
        return sum(self.entries) < 11


def test_a_long_search_says_why_it_begins_anew(monkeypatch, caplog):
    caplog.set_level("INFO", "quorate")
    monkeypatch.setattr("quorate.checkers.specs.explorer.judging.growth.CHECK_AFTER", 1e9)
    explore(instantiate(Log), max_depth=7)
    assert not caplog.messages
    monkeypatch.setattr("quorate.checkers.specs.explorer.judging.growth.CHECK_AFTER", -1.0)
    explore(instantiate(Log), max_depth=7)
    assert "entries grows to 5 elements: the search starts again" in caplog.text


@pytest.mark.slow
def test_a_list_that_has_grown_keeps_its_room(tmp_path, monkeypatch):
    plain = explore(instantiate(Log))
    explore(instantiate(Log), checkpoint=tmp_path, max_depth=7)
    assert explore(instantiate(Log), resume=tmp_path, max_depth=11).depth == 11
    monkeypatch.delattr(search.BreadthFirstSearch, "_start")
    assert facts(explore(instantiate(Log), resume=tmp_path)) == facts(plain)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("subject", "options", "said"),
    [
        (lambda: instantiate(Log), {}, "of .*, not of Log"),
        (lambda: instance(4), {}, "another version of .*: its code has changed"),
        (instance, {"properties": ["consistent"]}, r"with properties .*, not \(consistent\)"),
        (instance, {"symmetry": True}, "with symmetry off, not on"),
        (instance, {"deadlock": True}, "with deadlock off, not on"),
    ],
)
def test_another_search_is_refused_by_name(subject, options, said, tmp_path):
    explore(instance(), checkpoint=tmp_path, max_depth=4)
    before = {path: path.read_bytes() for path in tmp_path.iterdir()}
    with pytest.raises(UsageError, match=said):
        explore(subject(), resume=tmp_path, **options)
    with pytest.raises(UsageError, match="holds a checkpoint already"):
        explore(subject(), checkpoint=tmp_path, **options)
    assert before == {path: path.read_bytes() for path in tmp_path.iterdir()}


def has_same_content(text, other):
    """True for equal JSON. The last digit of the seconds may be too small to change that float."""
    with suppress(ValueError):
        return json.loads(text) == json.loads(other)
    return False


@pytest.mark.slow
@pytest.mark.parametrize("name", ["checkpoint.json", "states"])
def test_damage_is_never_taken_for_a_checkpoint(name, tmp_path):
    subject = instance(wide=True)
    explore(subject, checkpoint=tmp_path, max_depth=4)
    whole = (tmp_path / name).read_bytes()
    for at in range(0, len(whole), by_depth(41, 1)):
        for damaged in (whole[:at], whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1 :]):
            if has_same_content(damaged, whole):
                continue
            (tmp_path / name).write_bytes(damaged)
            with pytest.raises(UsageError, match=r"is damaged|not a checkpoint|format version"):
                explore(subject, resume=tmp_path)


def test_a_later_format_is_refused_by_its_version(tmp_path):
    with pytest.raises(UsageError, match="holds no checkpoint"):
        explore(instance(), resume=tmp_path)
    (tmp_path / "checkpoint.json").write_text('{"format": "quorate checkpoint", "version": 3}')
    with pytest.raises(
        UsageError, match="format version 3, and this release reads up to version 2"
    ):
        explore(instance(), resume=tmp_path)


@pytest.mark.parametrize("name", ["narrow", "wide", "symmetric"])
def test_the_kept_checkpoints_of_version_1_are_resumed(name, tmp_path, monkeypatch):
    with tarfile.open(KEPT) as kept:
        for file in ("checkpoint.json", "states"):
            (tmp_path / file).write_bytes(kept.extractfile(f"{name}/{file}").read())
    monkeypatch.delattr(search.BreadthFirstSearch, "_start")
    subject = instance(5, wide=name == "wide")
    symmetry = name == "symmetric"
    result = explore(subject, properties=["consistent"], symmetry=symmetry, resume=tmp_path)
    assert result.verdict is Verdict.HOLDS
    assert counts(result) == ((314, 2048, 17) if symmetry else (8832, 58146, 17))
