"""The bitcode of the kernels that the package carries is that of its sources, and is used."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import zlib
from pathlib import Path

import pytest
from llvmlite import binding as llvm

from quorate.checkers.specs.explorer.jit import bitcode as carried
from quorate.checkers.specs.explorer.jit import kernel_code, prebuilt
from quorate.tests.depth import by_depth

WIDTHS = carried.FAMILIES
needs_recent_llvm = pytest.mark.skipif(
    carried.path_of("narrow").exists()
    and tuple(carried.made_with("narrow")["llvm"]) > llvm.llvm_version_info,
    reason="this LLVM is older than the bitcode, so the kernels are compiled from their sources",
)


def test_it_is_there_for_the_sources_as_they_are() -> None:
    wanted = {carried.path_of(width) for width in WIDTHS}
    found = set((Path(carried.__file__).parents[1] / "kernels").glob("*.bc"))
    assert found == wanted, "a kernel was changed: make kernels"


@pytest.mark.parametrize("width", by_depth(["runs"], WIDTHS))
def test_it_is_what_the_sources_give(width: str) -> None:
    if carried.made_with(width) != carried.versions():
        pytest.skip(f"made with {carried.made_with(width)}, and these are {carried.versions()}")
    assert carried.made(width) == carried.carried(width), f"{width} differs: make kernels"


def test_its_machine_code_is_there_too() -> None:
    wanted = {prebuilt.path_of(width) for width in WIDTHS}
    some = prebuilt.path_of("wide")
    assert set(some.parent.glob(f"*{some.suffix}")) == wanted, "a kernel was changed: make kernels"


@pytest.mark.slow
@pytest.mark.parametrize("width", WIDTHS)
def test_the_machine_code_is_what_the_bitcode_gives(width: str) -> None:
    if tuple(carried.made_with(width)["llvm"]) != llvm.llvm_version_info:
        pytest.skip("it was made with another LLVM")
    code = zlib.decompress(prebuilt.path_of(width).read_bytes())
    assert code == prebuilt.made(width), f"{width} differs: make kernels"


@pytest.mark.slow
@needs_recent_llvm
@pytest.mark.parametrize("obstacle", ["", "no AVX2", "another system", "a damaged file"])
def test_kernels_are_compiled_only_where_the_machine_code_does_not_fit(
    obstacle: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    if not prebuilt.fits_this_machine():
        pytest.skip("the package has no machine code for this machine")
    name, features = prebuilt.host_processor()
    match obstacle:
        case "no AVX2":
            fewer = features.replace("+avx2", "-avx2")
            monkeypatch.setattr(prebuilt, "host_processor", lambda: (name, fewer))
        case "another system":
            monkeypatch.setattr(llvm, "get_process_triple", lambda: "x86_64-apple-darwin")
        case "a damaged file":
            (tmp_path / "short").write_bytes(prebuilt.path_of("wide").read_bytes()[:-9])
            monkeypatch.setattr(prebuilt, "path_of", lambda _: tmp_path / "short")
    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path / "cache"))
    monkeypatch.setattr(kernel_code, "_ready", {})
    assert kernel_code.BackgroundKernelBuild.wanted(wide=True) == bool(obstacle)


def test_it_is_made_with_the_pinned_versions() -> None:
    pins = Path(carried.__file__).parents[4].joinpath("constraints.txt").read_text()
    for width in WIDTHS:
        known = carried.made_with(width)
        assert isinstance(known, dict)
        assert f"numba=={known['numba']}\n" in pins, "a version was renewed: make kernels"


@pytest.mark.slow
@needs_recent_llvm
def test_a_check_does_without_numba(tmp_path: Path) -> None:
    code = """
import sys
from quorate.checkers.specs.explorer import explore
from quorate.language.instance import Instance
from quorate.tests.two_phase_commit_ir import two_phase_commit
print(explore(Instance.from_ir(two_phase_commit(3)), properties=["consistent"]).distinct_states)
print(sorted({"numba", "numpy", "hypothesis", "z3", "networkx"} & set(sys.modules)))
"""
    environment = {**os.environ, "QUORATE_CACHE": str(tmp_path)}
    said = subprocess.check_output([sys.executable, "-c", code], env=environment, text=True)
    assert said == "288\n[]\n"


def damaged(path: Path, how: str) -> None:
    whole = path.read_bytes()
    head, _, packed = whole.partition(b"\n")
    match how:
        case "missing":
            path.unlink()
        case "short":
            path.write_bytes(whole[: len(whole) // 2])
        case "not LLVM's":
            path.write_bytes(head + b"\n" + zlib.compress(zlib.decompress(packed)[:1000]))
        case "of a later LLVM":
            facts = json.loads(head.removeprefix(b"quorate kernels "))
            facts["llvm"][0] += 1
            path.write_bytes(b"quorate kernels " + json.dumps(facts).encode() + b"\n" + packed)


@needs_recent_llvm
@pytest.mark.parametrize("how", ["missing", "short", "not LLVM's", "of a later LLVM"])
def test_where_it_does_not_fit_the_sources_are_compiled_once(
    how: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    bitcode = carried.carried("narrow")
    assert bitcode is not None
    copy = tmp_path / "narrow.bc"
    copy.write_bytes(carried.path_of("narrow").read_bytes())
    damaged(copy, how)
    made: list[str] = []

    def compiled(width: str) -> bytes:
        made.append(width)
        return bitcode

    monkeypatch.setenv("QUORATE_CACHE", str(tmp_path / "cache"))
    monkeypatch.setattr(carried, "path_of", lambda width: copy)
    monkeypatch.setattr(carried, "made", compiled)
    monkeypatch.setattr(kernel_code, "_ready", {})
    assert kernel_code._bitcode("narrow") == bitcode
    assert kernel_code._bitcode("narrow") == bitcode
    assert made == ["narrow"]
    assert len(caplog.messages) == 1
    assert set(kernel_code.load_kernels(wide=False)) == set(kernel_code.NAMES)
