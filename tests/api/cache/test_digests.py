"""The digest of a model's sources changes with whatever its translation may read."""

from __future__ import annotations

import itertools
from pathlib import Path

import msgspec
import pytest

from quorate.api.cache.digests import identity
from quorate.api.cache.entries import code_key
from quorate.api.catalog import registry
from quorate.api.catalog.model import Model
from quorate.runtime.contract.identity import ClusterIdentity
from quorate.support import lifeline
from quorate.tests.cli.specs import LOCK, write

_numbers = itertools.count()
SPEC = (
    "import os\nimport limits\nfrom limits import made\n"
    + LOCK.replace(
        "class Mode(", 'MOST = int(os.environ.get("MOST", 1))\nmost = made(MOST)\n\nclass Mode('
    )
    + "    low: int = 1 if MOST else 2\n"
)
LIMITS = "LIMIT = 1\n\ndef made(limit, also=LIMIT):\n    return [limit, also]\n"


def of(model: Model) -> str | None:
    return identity((model.spec, *model.outside.values()))


def digest(folder: Path, spec: str = SPEC, limits: str = LIMITS) -> str | None:
    """That of a spec and its neighbour, as a process of its own would import them."""
    place = folder / str(next(_numbers))
    write(place, "limits.py", limits)
    file = write(place, "lock.py", spec)
    lifeline.start(lambda: write(place, "digest", str(of(registry.find(f"{file}:Lock"))))).join()
    text = (place / "digest").read_text()
    return None if text == "None" else text


@pytest.mark.slow
def test_it_is_equal_for_equal_sources_and_values(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    found = digest(tmp_path)
    assert found is not None
    assert digest(tmp_path) == found
    assert digest(tmp_path, SPEC + "# a comment\n") != found
    assert digest(tmp_path, limits=LIMITS.replace("LIMIT = 1", "LIMIT = 2")) != found
    monkeypatch.setenv("MOST", "3")  # the same files, and another spec
    assert digest(tmp_path) != found


@pytest.mark.slow
def test_it_tells_classes_of_one_name_apart(tmp_path: Path, monkeypatch) -> None:
    twins = "class T:\n    n = 1\nfirst = T\nclass T:\n    n = 2\n"
    spec = SPEC + twins + "pair = (first, T)\nused = pair[int(os.environ['USED'])]\n"
    found = []
    for used in "010":
        monkeypatch.setenv("USED", used)
        found.append(digest(tmp_path, spec))
    assert None not in found
    assert found[0] == found[2] != found[1]


RAISES = "type('Odd', (), {'__getattr__': lambda self, name: {}[name]})()"


@pytest.mark.slow
@pytest.mark.parametrize(
    "value",
    [
        "object()",
        "made(object())",
        "__import__('pytest')",
        "iter([])",
        f"type('Held', (), {{'odd': {RAISES}}})",
    ],
)
def test_there_is_none_where_a_value_cannot_be_told(tmp_path: Path, value: str) -> None:
    limits = "def made(what):\n    return lambda: what\n"
    known = digest(tmp_path, SPEC, limits.replace("lambda: what", "what"))
    assert known is not None
    assert digest(tmp_path, SPEC.replace("made(MOST)", value), limits) is None


@pytest.mark.slow
def test_the_models_of_the_suite_have_one() -> None:
    models = [registry.from_manifest(manifest) for manifest in registry.manifests().values()]
    found = {model.name: of(model) for model in models}
    assert None not in found.values()
    assert len(set(found.values())) == len(models)


@pytest.mark.slow
def test_an_object_counts_by_its_attributes_unless_it_has_slots(
    tmp_path: Path, monkeypatch
) -> None:
    def of_object(body: str) -> str | None:
        holder = f"import abc\nclass Holder(abc.ABC):\n    {body}\nheld = Holder()\n"
        return digest(tmp_path, f"{SPEC}{holder}held.size = int(os.environ['SIZE'])\n")

    found = []
    for size in "121":
        monkeypatch.setenv("SIZE", size)
        found.append(of_object("pass"))
    assert of_object("__slots__ = ('size', '__dict__')") is None
    assert None not in found
    assert found[0] == found[2] != found[1]


def test_a_built_in_package_keeps_its_digest_when_more_of_it_is_imported(monkeypatch) -> None:
    from quorate.implementations import raft
    from quorate.implementations.raft import serving

    monkeypatch.delattr(raft, "serving")
    before = identity((raft,), installed=True)
    monkeypatch.setattr(raft, "serving", serving, raising=False)
    assert before is not None
    assert identity((raft,), installed=True) == before


def test_a_class_keeps_its_digest_when_msgspec_decodes_it() -> None:
    before = identity((ClusterIdentity,))
    msgspec.json.Decoder(ClusterIdentity)
    assert before is not None
    assert identity((ClusterIdentity,)) == before


@pytest.mark.slow
@pytest.mark.parametrize("name", ["raft", "paxos-system", "two-phase-commit-system"])
def test_code_with_a_codec_has_one(name: str) -> None:
    model = registry.find(name)
    assert code_key(model, model.manifest.implementations[0].name)
