"""`canonical` gives one form to all renamings of a state, through every stage of telling ties."""

from __future__ import annotations

import ctypes
from dataclasses import replace
from itertools import combinations, pairwise, permutations, starmap
from random import Random

import pytest

from quorate.checkers.specs.explorer.jit.codegen import QUICK, linked, object_code
from quorate.checkers.specs.explorer.lowering.llvm_builder import LlvmModule
from quorate.checkers.specs.explorer.lowering.symmetry import SymmetryEmitter
from quorate.checkers.specs.explorer.states.codec import StateCodec
from quorate.checkers.specs.explorer.states.layout import StateLayout
from quorate.language.ir import types
from quorate.language.values.core import FrozenBag, FrozenMap, Value
from quorate.language.values.domains import values_of
from quorate.language.values.universe import Universe
from quorate.tests.checkers.specs.explorer.agreement import renamed
from quorate.tests.checkers.specs.explorer.native_calls import Words
from quorate.tests.depth import by_depth
from quorate.tests.language.ir.parser import parse_ir

A = "(node a)"
B = "(node b)"
DECLARED = f"""
  (record Ask (sender {A}) (to {A}) (term (int 0 2)))
  (record Tell (about (option {B})) (term (int 0 2)))
  (record Ping (term (int 0 2)))
  (record List (sender {A}) (names (seq {A} 2)) (big (seq (int 0 4000000000) 3)))
"""
SHAPES = {
    "exact keys": f"(tuple (map {A} (int -1 1)) (option {A}) (map bool (set {A})) {B})",
    "keys beyond a word": f"(map {A} (tuple (int 0 1) (seq (int 0 4000000000) 3)))",
    "entries that name nodes": f"(map {A} (tuple (option {A}) (set {A}) (option {B}) {B}))",
    "variants with exact keys": f"(tuple (union Ask Ping Tell) (option (map {A} (int 0 1))))",
    "entries with variants": f"(map {A} (union Ask List Tell))",
    "a dict of dicts": f"(map {A} (option (map {A} (option bool))))",
    "a relation": f"(map {A} (map {A} bool))",
    "a map between sorts": f"(tuple (map {B} (option {A})) (map {A} (seq {B} 2)))",
    "pairs as keys": f"(map (tuple {A} {A}) (option (tuple {B} bool)))",
    "a small dense set": f"(set (tuple {A} bool {B}))",
    "a wide dense set": "(set (union Ask Ping Tell))",
    "a wide dense set of single nodes": f"(set (tuple {A} (int 0 13)))",
    "a sparse set": "(set (union Ask List Tell) 4)",
    "a set of sets": f"(set (set {A}))",
    "a set of sequences": f"(set (tuple (seq {A} 2) (option (tuple {A} {B}))) 3)",
    "bags": f"(tuple (bag {A} 2) (bag (union Ask List) 2 3))",
}


class Symmetry:
    """The functions of symmetry for states with one variable of a type."""

    def __init__(self, kind: str, a: int, b: int = 2) -> None:
        optional = f"(option (tuple {kind}))"
        variable = f"(variable x {optional} (none {optional}))"
        spec = parse_ir(f"(spec s (sort a {a}) (sort b {b}) {DECLARED} {variable})")
        self.universe = Universe.of(spec)
        self.kind = spec.variables[0].type.inner.fields[0][1]
        variables = [replace(spec.variables[0], type=self.kind)]
        layout = StateLayout.of(variables)
        module = LlvmModule()
        self.codec = StateCodec(variables, layout, self.universe)
        SymmetryEmitter(layout, module, spec.sorts).write_all()
        self.code = linked(object_code(module.text(), QUICK), module.exported(), "symmetry")

    def call(self, name: str, state: Words, *more: Words) -> Words:
        given = [(ctypes.c_uint64 * len(one))(*one) for one in (state, *more, state)]
        ctypes.CFUNCTYPE(None, *[ctypes.c_void_p] * len(given))(self.code.addresses[name])(*given)
        return tuple(given[-1])

    def form(self, value: Value) -> Words:
        return self.call("canonical", self.codec.pack((value,)))


def drawn(kind: types.Type, universe: Universe, chance: Random) -> Value:
    """A value that is mostly empty or the least, so that many nodes look alike."""

    def some(element: types.Type, most: int | None) -> list[Value]:
        count = chance.randint(0, min(most or 4, 4))
        return [drawn(element, universe, chance) for _ in range(count)]

    match kind:
        case types.NodeType(sort):
            return chance.choice(universe.nodes[sort.name])
        case types.OptionType(inner):
            return drawn(inner, universe, chance) if chance.random() < 0.3 else None
        case types.RecordType(name, fields):
            return universe.maker(name)(*(drawn(one, universe, chance) for _, one in fields))
        case types.UnionType(variants):
            return drawn(chance.choice(variants), universe, chance)
        case types.SetType(element, capacity):
            return frozenset(some(element, capacity))
        case types.BagType(element, copies, capacity):
            return FrozenBag({one: chance.randint(1, copies) for one in some(element, capacity)})
        case types.SeqType(element, capacity):
            return tuple(some(element, capacity))
        case types.MapType(key, value):
            usual = drawn(value, universe, chance)
            keys = values_of(key, universe)
            return FrozenMap(
                (one, drawn(value, universe, chance) if chance.random() < 0.3 else usual)
                for one in keys
            )
    values = values_of(kind, universe)
    least = next(values)
    second = next(values)
    return second if chance.random() < 0.3 else least


@pytest.mark.slow
@pytest.mark.parametrize("shape", SHAPES)
def test_all_renamings_have_one_of_them_as_their_form(shape: str) -> None:
    symmetry = Symmetry(SHAPES[shape], 5)
    chance = Random(shape)
    orders = [(*a, *b) for a in permutations(range(5)) for b in permutations(range(2))]
    a = symmetry.universe.nodes["a"]
    b = symmetry.universe.nodes["b"]
    for _ in range(by_depth(8, 200)):
        value = drawn(symmetry.kind, symmetry.universe, chance)
        state = symmetry.codec.pack((value,))
        order = chance.choice(orders)
        images = [*(a[new] for new in order[:5]), *(b[new] for new in order[5:])]
        image = renamed(value, dict(zip((*a, *b), images, strict=True)))
        assert symmetry.call("permute", state, order) == symmetry.codec.pack((image,))
        orbit = {symmetry.call("permute", state, order) for order in orders}
        (form,) = {symmetry.call("canonical", one) for one in orbit}
        assert form in orbit


def test_graphs_are_counted_up_to_isomorphism() -> None:
    symmetry = Symmetry(f"(set (set {A}))", 5)
    edges = [frozenset(pair) for pair in combinations(symmetry.universe.nodes["a"], 2)]
    graphs = (frozenset(some) for size in range(11) for some in combinations(edges, size))
    assert len(set(map(symmetry.form, graphs))) == 34  # OEIS A000088


@pytest.mark.parametrize("kind", [f"(set (tuple {A} {A}))", f"(set (seq {A} 2) 30)"])
def test_refinement_goes_on_while_it_tells_nodes_apart(kind: str) -> None:
    # The 24 nodes of a chain have too many orders to try, and only its ends stand out at first.
    symmetry = Symmetry(kind, 24)
    nodes = list(symmetry.universe.nodes["a"])
    element = symmetry.kind.element
    forms = set()
    for seed in range(3):
        Random(seed).shuffle(nodes)
        links = pairwise(nodes)
        if isinstance(element, types.RecordType):
            links = starmap(symmetry.universe.maker(element.name), links)
        forms.add(symmetry.form(frozenset(links)))
    assert len(forms) == 1
