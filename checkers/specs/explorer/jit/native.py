"""Machine code of a spec: compiled with LLVM in this process, cached as object code on disk.

The functions (C calling convention; states are arrays of `words` 64-bit words; no state is kept
between calls, so any number of threads may call them at once):

    expand(state*, out*, limit, coverage*, trap*) -> successors written in canonical order, or -1
        where `limit` is too small; a trap ends it and its number is in *trap. `coverage` has the
        `counters` of the spec, to which the steps by each action are added, and behind these the
        steps that each bound of the model left out, and the runs of each arm of an `If`. With
        `LOGGED` in the limit, a log follows them
    expand_by_<i>: the same for the actions of `subsets[i]`
    expand_only_<i>: the same for action i, if an always-possible property may take it
    conditions_<i>(state*, trap*) -> the marks of a state for batch i (`lowering/claims.py`)
    initial(out*, limit, trap*) -> states written, or -1
    predicates(state*, trap*) -> bit k: state property k holds
    steps(before*, after*, trap*) -> bit k: step property k holds
    some_predicates(state*, other*, known, stale, wanted, trap*): the same as `predicates`, but a
        bit is taken from `known`, those of the other state, if the property reads nothing in which
        the two differ and `stale` is 0. Bits that are not `wanted` may be anything
    some_steps(before*, after*, known, stale, wanted, trap*): likewise; `known` are the bits of the
        step from `before` to itself
    constraint(state*, trap*) -> 0 or 1
    abstract_<i>(state*, out*, trap*): the abstract state of refinement i
    permute(state*, permutation*, out*): nodes renamed; the concatenated new indices of each
        interchangeable sort, in order
    signature(state*, sort, node) -> a number that does not depend on how nodes are numbered
    canonical(state*, out*): the representative of the state under all permutations
    renaming(state*, out*, permutation*): the same, and the permutation that leads to it

`*trap` has to be 0 before a call; for `predicates` and `steps` the first trap of a call is kept.
A negative trap says that a value does not fit a narrow type (`narrowing/`).
"""

from __future__ import annotations

import functools
import hashlib
import json
import marshal
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from quorate.language.ir.bounds import bounds
from quorate.language.ir.nodes import SpecIR, TrapKind
from quorate.language.values.core import State
from quorate.language.values.labels import Trap
from quorate.language.values.universe import Universe
from quorate.support.cache import NOWHERE, cache_directory, read, read_sealed, write, write_sealed
from quorate.support.installation import ROOT

from ..lowering import marks
from ..lowering.context import TrapTable
from ..lowering.equivariance import NOTHING_COMPARED, ComparedUnits
from ..lowering.functions import SpecFunctionEmitter, excuses, state_properties, step_properties
from ..lowering.llvm_builder import EFFECT_SYMBOL, LlvmModule
from ..lowering.statements import conditionals
from ..states.codec import StateCodec
from ..states.layout import StateLayout
from . import units
from .background import SubprocessCall
from .codegen import FAST, MEDIUM, QUICK, generator_version, linked, object_code, start_object_code
from .effects import callback_for
from .fingerprint import fingerprint

MOST_PROPERTIES = 64


class NativeCompileError(Exception):
    """A spec that the explorer cannot compile, for a reason the user can change."""


@dataclass(frozen=True)
class NativeSpec:
    """Compiled functions of a spec, with what is needed to talk to them.

    1. `addresses` has the functions of the module by name; those that a spec has no use for (no
       constraint, no interchangeable nodes) are not in it.
    2. `traps[n - 1]` is the trap of number n.
    3. Code of another `level` has the same functions with the same results.
    """

    spec: SpecIR
    words: int
    bits: int
    codec: StateCodec
    predicate_names: tuple[str, ...]
    step_names: tuple[str, ...]
    excuse_names: tuple[str, ...]
    """The predicates behind these: properties that ask nothing where their excuse holds."""
    traps: tuple[Trap, ...]
    subsets: tuple[tuple[str, ...], ...]
    addresses: Mapping[str, int]
    level: int
    size: int
    """Characters of LLVM IR."""
    from_cache: bool
    source: _CompilationInput = field(repr=False, compare=False)
    _code: object = field(repr=False, compare=False)

    @functools.cached_property
    def bounds(self) -> tuple[str, ...]:
        """The bounds of the model, in the order of their counters."""
        return bounds(self.spec)

    @functools.cached_property
    def branches(self) -> tuple[str, ...]:
        """The action of each arm of an `If`, in the order of their counters."""
        return tuple(name for name, _ in conditionals(self.spec) for _ in range(2))

    @property
    def counters(self) -> int:
        """The words that `expand` counts in: for actions, bounds, branches, marks; at least one."""
        marked = marks.WORDS * marks.starts(self.spec)[-1] if self.source.marked else 0
        return max(1, len(self.spec.actions) + len(self.bounds) + len(self.branches) + marked)

    @property
    def next_level(self) -> int:
        """The level to compile next. Fast code of a small spec is made soon enough."""
        return MEDIUM if self.level == QUICK and self.size >= units.LARGE_MODULE else FAST

    @property
    def sites(self) -> tuple[str, ...]:
        """The variables and fields with narrow types: `sites[-1 - n]` is that of trap n < 0."""
        return self.source.sites

    @property
    def expand_by(self) -> Mapping[tuple[str, ...], int]:
        """Addresses of the functions that expand by some of the actions only."""
        return {names: self.addresses[f"expand_by_{i}"] for i, names in enumerate(self.subsets)}

    @property
    def abstract(self) -> Mapping[str, int]:
        """Addresses of the functions that map a state to one of an abstract spec."""
        named = enumerate(self.spec.refinements)
        return {item.name: self.addresses[f"abstract_{i}"] for i, item in named}

    def numbered(self, family: str) -> dict[int, int]:
        """Addresses of the functions `<family>_<i>`, by number."""
        split = ((*name.rpartition("_"), address) for name, address in self.addresses.items())
        return {int(number): address for name, _, number, address in split if name == family}

    def pack(self, state: State) -> tuple[int, ...]:
        """The words of a state."""
        return self.codec.pack(state)

    def unpack(self, words: Sequence[int]) -> State:
        """The state of packed words."""
        return self.codec.unpack(words)


def compile_instance(
    ir: SpecIR,
    *,
    universe: Universe | None = None,
    optimise: int = FAST,
    cache_dir: Path | None = None,
    subsets: Sequence[tuple[str, ...]] = (),
) -> NativeSpec:
    """The machine code of a spec, from the cache or new.

    `optimise` is the level (`codegen.py`). Raises LayoutError for a type that is too large and
    NativeCompileError for too many properties.
    """
    source = _CompilationInput(ir, universe, cache_dir, subsets)
    return source.kept(optimise) or source.compiled(optimise)


def compile_quickly(
    ir: SpecIR,
    *,
    universe: Universe | None = None,
    cache_dir: Path | None = None,
    subsets: Sequence[tuple[str, ...]] = (),
    layout: StateLayout | None = None,
    once: bool = False,
    abstract: bool = False,
    marked: bool = False,
    lenient: bool = False,
    sites: tuple[str, ...] = (),
    compared: ComparedUnits = NOTHING_COMPARED,
) -> NativeSpec:
    """The best code that the cache has, else code that is made quickly. See `compile_instance`.

    `layout` is that of the states, where it is not the usual one of the variables. What is needed
    `once` is neither looked for in the cache nor kept there. Of an `abstract` spec, which another
    one refines, `expand` leaves out the steps that run into a trap, and goes on. `marked` code
    can skip single transitions (`lowering/marks.py`). `lenient` code is like `abstract` code, but
    still reports a trap that may be a lack of room. `sites` are those of a `NarrowSpec`.
    """
    source = _CompilationInput(
        ir, universe, cache_dir, subsets, layout, abstract, marked, lenient, sites, compared
    )
    if once:
        return source.compiled(QUICK, kept=False)
    kept = source.kept(FAST) or source.kept(MEDIUM) or source.kept(QUICK)
    # An earlier search may have left medium code for some of the functions.
    if kept is None or (kept.next_level == MEDIUM and source.seconds_searched()):
        return source.assembled()
    return kept


@dataclass(frozen=True)
class BackgroundSpecBuild:
    """Fast code for a spec, under way in another process."""

    spec: NativeSpec
    call: SubprocessCall

    @classmethod
    def start(cls, spec: NativeSpec) -> BackgroundSpecBuild:
        """Start to compile anew what was compiled quickly."""
        return cls(spec, start_object_code(spec.source.text.text))

    def done(self) -> bool:
        """True if no compilation is pending."""
        return self.call.done()

    def finish(self) -> NativeSpec:
        """Wait for the fast code, cache it, and return the spec that uses it."""
        source = self.spec.source
        code = self.call.answer()
        return source.compiled(FAST) if code is None else source.linked(FAST, (code,))

    def give_up(self) -> None:
        """Do without."""
        self.call.give_up()


class BackgroundMediumBuild(units.BackgroundUnits):
    """Medium code for a spec, under way in other processes."""

    def __init__(self, spec: NativeSpec) -> None:
        super().__init__(spec.source.text.units, units.UnitCache(spec.source.folder))
        self._source = spec.source

    def finish(self) -> NativeSpec:
        """Wait for the code, cache it, and return the spec that uses it."""
        return self._source.linked(MEDIUM, self.objects())


# Compiling


@dataclass(frozen=True)
class _CachedObjectCode:
    """Object code with what it does not say itself."""

    names: tuple[str, ...]
    traps: tuple[Trap, ...]
    code: tuple[bytes, ...]
    size: int


@dataclass(frozen=True)
class LlvmModuleText:
    """The LLVM IR of a spec, the names of its functions, and the traps they number."""

    text: str
    names: tuple[str, ...]
    traps: tuple[Trap, ...]

    @functools.cached_property
    def units(self) -> tuple[str, ...]:
        """The same functions in several modules."""
        return units.split(self.text)


def module_text(source: _CompilationInput) -> LlvmModuleText:
    """Write the LLVM IR of a spec."""
    module = LlvmModule()
    traps = TrapTable(source.sites)
    kinds = source.abstract, source.marked, source.lenient, source.compared
    SpecFunctionEmitter(source.ir, source.layout, module, traps, *kinds).write_all(source.subsets)
    return LlvmModuleText(module.text(), tuple(module.exported()), tuple(traps.numbers))


@dataclass
class _CompilationInput:
    """The input of a compilation, and its cache location. See `compile_quickly`."""

    ir: SpecIR
    universe: Universe | None
    cache_dir: Path | None
    subsets: Sequence[tuple[str, ...]]
    given_layout: StateLayout | None = None
    abstract: bool = False
    marked: bool = False
    lenient: bool = False
    sites: tuple[str, ...] = ()
    compared: ComparedUnits = NOTHING_COMPARED

    def __post_init__(self) -> None:
        ir = self.ir
        states = len(state_properties(ir)) + len(excuses(ir))
        if max(states, len(step_properties(ir))) > MOST_PROPERTIES:
            told = f"more than {MOST_PROPERTIES} claims at once: choose some of them"
            raise NativeCompileError(told)
        self.layout = self.given_layout or StateLayout.of_spec(ir)
        self.folder = NOWHERE if ir.is_confidential else self.cache_dir or cache_directory()
        self._codec = StateCodec(ir.variables, self.layout, self.universe or Universe.of(ir))
        places = [(part.word, part.shift) for part in self.layout.parts.values()]
        kinds = self.abstract, self.marked, self.lenient, self.compared
        layout = places, self.layout.words, self.given_layout is None
        options = repr((tuple(self.subsets), layout, kinds, self.sites))
        # All that the code depends on, the level left out.
        self.facts = "\0".join((_compiler(), generator_version(), options, fingerprint(ir)))

    def key(self, level: int) -> str:
        return hashlib.sha256(f"{level}\0{self.facts}".encode()).hexdigest()[:40]

    @functools.cached_property
    def text(self) -> LlvmModuleText:
        """The LLVM IR, which code of every level is made from."""
        return module_text(self)

    def kept(self, level: int) -> NativeSpec | None:
        """The code of a level that the cache has, if it is sound."""
        entry = _load(self.folder / f"{self.key(level)}.obj")
        return None if entry is None else self._native(level, entry, from_cache=True)

    def seconds_searched(self) -> float:
        """The processor time of earlier searches without fast code."""
        try:
            return float(read(self.folder / f"{self.key(QUICK)}.json") or 0)
        except ValueError:
            return 0

    def note_searched(self, seconds: float) -> None:
        """Keep a new value of `seconds_searched`."""
        write(self.folder / f"{self.key(QUICK)}.json", f"{seconds:.3f}".encode())

    def compiled(self, level: int, *, kept: bool = True) -> NativeSpec:
        """The code of a level, made now."""
        return self.linked(level, (object_code(self.text.text, level),), kept=kept)

    def assembled(self) -> NativeSpec:
        """Code that is made quickly. A large spec reuses that of its unchanged functions."""
        if len(self.text.text) < units.LARGE_MODULE:
            return self.compiled(QUICK)
        return self.linked(*units.UnitCache(self.folder).best(self.text.units))

    def linked(self, level: int, objects: tuple[bytes, ...], *, kept: bool = True) -> NativeSpec:
        """Code made just now: ready to be called, and kept for next time."""
        entry = _CachedObjectCode(self.text.names, self.text.traps, objects, len(self.text.text))
        native = self._native(level, entry, from_cache=False)
        assert native is not None, "object code made just now cannot be loaded"
        if kept:
            _save(self.folder / f"{self.key(level)}.obj", entry)
        return native

    def _native(self, level: int, entry: _CachedObjectCode, from_cache: bool) -> NativeSpec | None:
        imports = {EFFECT_SYMBOL: callback_for(self._codec)}
        if (code := linked(entry.code, entry.names, "spec", imports)) is None:
            return None
        return NativeSpec(
            spec=self.ir,
            words=self.layout.words,
            bits=self.layout.bits,
            codec=self._codec,
            predicate_names=tuple(item.name for item in state_properties(self.ir)),
            step_names=tuple(item.name for item in step_properties(self.ir)),
            excuse_names=tuple(item.name for item in excuses(self.ir)),
            traps=entry.traps,
            subsets=tuple(self.subsets),
            addresses=code.addresses,
            level=level,
            size=entry.size,
            from_cache=from_cache,
            source=self,
            _code=code,
        )


# The cache


@functools.cache
def _compiler() -> str:
    """A digest of this compiler's sources, for the cache key.

    A number to be raised by hand is forgotten, and code that is out of date gives wrong counts.
    """
    folder = Path(__file__).parents[1]
    own = [folder / "states/layout.py", folder / "jit/units.py", Path(__file__)]
    files = [*sorted((folder / "lowering").glob("*.py")), *own]
    for part in ("ir", "evaluation", "symmetry", "ltl"):
        files += sorted((ROOT / "language" / part).rglob("*.py"))
    files += [folder / "kernels/graph/fields.py", ROOT / "language/progress.py"]
    digest = hashlib.sha256()
    for file in files:
        digest.update(file.read_bytes())
    return digest.hexdigest()


def _load(path: Path) -> _CachedObjectCode | None:
    """A cache entry; None where there is none, or not a sound one."""
    try:
        names, plain_traps, code, size = marshal.loads(read_sealed(path) or b"")
    except (EOFError, ValueError):
        return None
    traps = tuple(
        Trap(TrapKind(kind), subject, message, line, is_overflow=is_overflow)
        for kind, subject, message, line, is_overflow in json.loads(plain_traps)
    )
    return _CachedObjectCode(names, traps, code, size)


def _save(path: Path, entry: _CachedObjectCode) -> None:
    """Keep an entry for next time; where that is not possible, it is compiled again."""
    traps = json.dumps(
        [(t.kind.value, t.subject, t.message, t.line, t.is_overflow) for t in entry.traps]
    )
    write_sealed(path, marshal.dumps((entry.names, traps, entry.code, entry.size)))
