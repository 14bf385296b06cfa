"""The search with partial order reduction, and the reasons not to apply it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from quorate.language.ir.nodes import PropertyKind, SpecIR
from quorate.support.limits import Deadline, Limit, LimitReached
from quorate.support.memory import without_collector

from ..bfs.search import BreadthFirstSearch, SearchEnd, initial_states
from ..compiled import CompiledCheck
from ..jit.functions import SpecEntryPoints
from ..jit.native import NativeSpec
from ..symmetry_checks import orbits
from .expansion import StubbornSetExpansion
from .formulas import WorkBudget
from .rules import StubbornSetRules, rules_of

PRESERVED = (PropertyKind.ALWAYS, PropertyKind.SOMETIMES)


def why_not_reducible(spec: SpecIR, deadlock: bool) -> str:
    """Name the properties that the reduction does not preserve, and what to ask for instead."""
    if spec.hidden:
        return "it cannot be combined with a view"
    kinds = {PropertyKind.ALWAYS_POSSIBLE: "always possible"}
    lost = [
        f"{item.name} ({kinds.get(item.kind, 'of steps' if item.kind.of_steps else 'progress')})"
        for item in spec.properties
        if item.kind not in PRESERVED
    ]
    lost += [f"{item.name} (refinement)" for item in spec.refinements]
    if not lost:
        return ""
    kept = [item.name for item in spec.properties if item.kind in PRESERVED]
    kept += ["deadlock"] * (deadlock or not kept)
    return (
        f"it preserves invariants, witnesses of states and deadlocks, but not {', '.join(lost)}; "
        f"ask for {' '.join(f'--property {name}' for name in kept)}"
    )


def search_factory(
    compiled: CompiledCheck, deadlock: bool, deadline: Deadline, budget: WorkBudget | None = None
) -> tuple[Callable[..., BreadthFirstSearch], str]:
    """The constructor of the search for a check, and the reason if it does not reduce."""
    native = compiled.native
    spec = compiled.native.spec
    universe = compiled.instance.universe
    packed, _ = initial_states(native.addresses["initial"], native.words)
    # The rules cover only what these states reach, and `@start` may tell nodes apart.
    initial = map(native.unpack, orbits(native, packed) if compiled.symmetric else packed)
    try:
        with without_collector():
            rules = rules_of(spec, universe, initial, deadlock, deadline, budget)
    except Limit.TIME.reached():
        return BreadthFirstSearch, "the time ran out while the steps were analysed"
    except (LimitReached, RecursionError):
        why = "the steps have too many cases to analyse; tighter bounds may help"
        return BreadthFirstSearch, why
    return partial(PartialOrderSearch, native, rules), ""


class PartialOrderSearch(BreadthFirstSearch):
    """A search that takes only the steps of stubborn sets."""

    def __init__(
        self,
        native: NativeSpec,
        rules: StubbornSetRules,
        functions: SpecEntryPoints,
        *arguments: Any,
        **options: Any,
    ) -> None:
        self._names = native.predicate_names
        self._expansion = StubbornSetExpansion(native, rules)
        self._full = functions
        super().__init__(self._expansion.around(functions), *arguments, **options)
        self._quantum = 256  # states are dear here, and the clock is read between quanta

    def renew(self) -> None:
        """Take over faster functions, and let the reduced `expand` call theirs."""
        self._full = self._faster() or self._full
        self.functions = self._expansion.around(self._full)
        self.space.use(self.functions)

    def run(self) -> SearchEnd:
        """Search. Paths are then found with all steps: the sets have changed with the witnesses."""
        reason = super().run()
        self.space.use(replace(self.functions, expand=self._full.expand))
        return reason

    def _look_for_witnesses(self) -> None:
        # The kernels stop between the level that has a witness and its expansion, whatever the
        # number of workers. So no goal is ever true in a state that is expanded.
        super()._look_for_witnesses()
        for _, number in self.witnesses:
            self._expansion.tables.drop(self._names[number])

    def _count(self) -> None:
        super()._count()
        self.figures.skipped = self.figures.left_out[-1]
        self.figures.generated -= self.figures.skipped
