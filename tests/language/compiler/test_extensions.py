"""The compiler's core stands alone, and extensions come in only through its tables and hooks."""

import math
import pkgutil
import subprocess
import sys

import pytest

from quorate.api.catalog.registry import manifests
from quorate.language import SpecErrors
from quorate.language.base.hooks import ExtensionHook, load
from quorate.language.compiler import extensions
from quorate.language.compiler.core import construct
from quorate.language.compiler.dispatch import hooks, registry, tables
from quorate.language.compiler.extensions import library
from quorate.language.compiler.functions import signatures
from quorate.language.ir.text.printer import print_ir
from quorate.language.ir.types import IntType, SetType
from quorate.language.syntax import nodes, rewrites
from quorate.tests.depth import sample
from quorate.tests.generated.sources import instance_of

PREFIX = f"{extensions.__name__}."
NAMES = [
    *(one.name for one in pkgutil.iter_modules(extensions.__path__) if one.name != "library"),
    *(f"library.{one.name}" for one in pkgutil.iter_modules(library.__path__)),
]
HOOKS = [
    one for one in (*vars(hooks).values(), *vars(rewrites).values()) if type(one) is ExtensionHook
]
TABLES = [one for one in vars(tables).values() if type(one) is registry.HandlerTable]

LOADED = f"""
import sys
def loaded():
    names = (name for name in sys.modules if name.startswith({PREFIX!r}))
    print(sorted(name.removeprefix({PREFIX!r}) for name in names))
"""
MODELS = """
from quorate.api.catalog import registry
from quorate.api.running.instances import build
for model in map(registry.find, {names}):
    entry = model.instances[0]
    assert build(model, entry.parameters, entry.flaws).compiled
loaded()
"""


def source(step):
    return (
        "import heapq, math\nfrom quorate.language import *\n"
        "class Generated(Spec):\n nodes: Nodes\n x: int = 0\n xs: list[int] = []\n"
        f" @action\n def go(self):\n  {step}\n"
    )


def output_of(script):
    command = [sys.executable, "-c", LOADED + script]
    return subprocess.run(
        command, stdout=subprocess.PIPE, text=True, check=True
    ).stdout.splitlines()


def home(handler):
    """The extension that defines a function; None for the core."""
    inside = f"{handler.__module__}.".removeprefix(PREFIX)
    return next((name for name in NAMES if inside.startswith(f"{name}.")), None)


@pytest.mark.slow
def test_the_core_translates_every_built_in_model():
    assert output_of(MODELS.format(names=sample(manifests(), 3))) == ["[]"]


@pytest.mark.slow
def test_an_extension_is_imported_when_a_spec_uses_it():
    steps = "self.xs.append(1)", "heapq.heappush(self.xs, 1)"
    script = "from quorate.tests.generated.sources import instance_of\n"
    script += "".join(f"instance_of({source(step)!r}); loaded()\n" for step in steps)
    assert output_of(script) == ["[]", "['library', 'library.heaps']"]


@pytest.mark.slow
def test_a_translation_loads_nothing_of_the_plain_engine():
    script = "from quorate.language import instantiate\n"
    script += "from quorate.models.atomic_commit.two_phase import TwoPhaseCommit\n"
    script += "instantiate(TwoPhaseCommit, {'rms': 2})\n"
    script += "print([name for name in sys.modules if 'language.cpython' in name])"
    assert output_of(script) == ["[]"]


def test_a_translation_cannot_depend_on_the_extensions_that_earlier_ones_have_loaded():
    assert all(map(load, NAMES))
    for one in HOOKS:
        assert home(one.implementation) == one.extension
    for table in TABLES:
        for key in list(table):
            extension = home(table.get(key))
            made_by_one = key in (nodes.OneOfNamesExpr, nodes.RecursionCutoff)
            own_syntax = isinstance(key, type) and (home(key) or made_by_one)
            assert extension in (None, registry.claimant(key)) or own_syntax, key


def test_a_construct_is_refused_without_its_extension(monkeypatch):
    text = source("heapq.heappush(self.xs, 1)")
    instance_of(text)
    monkeypatch.setattr("quorate.language.base.hooks.load", lambda name: name != "library.heaps")
    with pytest.raises(SpecErrors, match=r"needs the compiler's extension `library\.heaps`"):
        instance_of(text)


def test_a_built_in_function_is_one_entry_for_each_signature(monkeypatch):
    monkeypatch.setattr(signatures, "FUNCTIONS", table := registry.HandlerTable())
    monkeypatch.setattr(signatures, "_OVERLOADS", type(signatures._OVERLOADS)(dict))
    signatures.primitive(math.ulp, IntType)(lambda body, node, x: construct.integer(41))
    signatures.primitive(math.ulp, SetType)(lambda body, node, x: construct.integer(42))
    monkeypatch.setitem(tables.FUNCTIONS._entries, math.ulp, table.get(math.ulp))
    for argument, result in ("self.x", "41"), ("self.x > 0", "41"), ("{1}", "42"):
        assert result in print_ir(instance_of(source(f"self.x = math.ulp({argument})")).ir)
    for arguments, reason in ("self.xs", "an int is needed"), ("1, 2", "takes 1"), ("x=1", "x=1"):
        with pytest.raises(SpecErrors, match=reason):
            instance_of(source(f"self.x = math.ulp({arguments})"))


def test_an_extension_is_missing_if_its_folder_is():
    assert not registry.load("no_folder.heaps")


@pytest.mark.slow
def test_an_operator_loads_the_extension_that_claims_it_and_no_other():
    steps = "self.x = self.x * 2", "self.x = self.x ^ 1", "self.xs = 2 * self.xs"
    script = "from quorate.tests.generated.sources import instance_of\n"
    script += "".join(f"instance_of({source(step)!r}); loaded()\n" for step in steps)
    assert output_of(script) == ["[]", "['bitwise']", "['bitwise', 'slicing']"]
