"""Translates an algorithm into the declarations and definitions of a module."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import reduce

from ..core.terms import Binder
from ..syntax import tree
from ..syntax.algorithms import DEFAULT
from ..syntax.errors import deep_stack, too_deep
from ..syntax.tree import Declared, Expression
from .algorithm import (
    DONE,
    ERROR,
    Algorithm,
    Block,
    Label,
    Routine,
    Statement,
    Variable,
    Verb,
    joined_to_call,
    may_end_step,
    statements_in,
)
from .building import SELF, Builder
from .labels import with_labels
from .macros import without_macros
from .names import Renaming, with_distinct_names
from .options import Options
from .places import span_at
from .steps import PC, STACK, Frame, first_label, initial_value, steps_of

PROCESSES = "ProcSet"
TERMINATING = "Terminating"
_FAIRNESS = {"wf": "WF_", "sf": "SF_"}


@dataclass(frozen=True)
class Translation:
    """The units of a translation. The algorithm's own definitions come after the `declarations`."""

    algorithm: Algorithm
    declarations: tuple[tree.Unit, ...]
    definitions: tuple[tree.Unit, ...]
    renamings: tuple[Renaming, ...]
    options: Options

    @property
    def units(self) -> tuple[tree.Unit, ...]:
        """All units, in order."""
        return (*self.declarations, *self.algorithm.defined, *self.definitions)

    @property
    def added_constants(self) -> list[str]:
        """The constants that the author has not declared."""
        units = (unit for unit in self.declarations if isinstance(unit, tree.Declaration))
        return [head.name for unit in units if not unit.is_variable for head in unit.names]

    @property
    def added_labels(self) -> list[Label]:
        """The labels that the author has not written."""
        routines = self.algorithm.routines
        return [label for routine in routines for label in routine.labels if label.is_added]


@contextmanager
def within_stack(text: str, file: str, start: int) -> Iterator[None]:
    """Work on the algorithm at `start`. Raises SpecErrors if that needs too deep a recursion."""
    try:
        with deep_stack():
            yield
    except RecursionError:
        raise too_deep(span_at(text, file, start, start + 2)) from None


def translation_of(algorithm: Algorithm, options: Options) -> Translation:
    """Translate an algorithm. Raises SpecErrors."""
    algorithm, renamings = with_distinct_names(with_labels(without_macros(algorithm), options))
    writer = _Writer(algorithm, options)
    shared, own = writer.variables
    declarations = []
    declared = [*algorithm.variables, *(v for each in algorithm.routines for v in each.locals)]
    if unset := [variable for variable in declared if variable.initial is None]:
        declarations.append(tree.Declaration((Declared(DEFAULT, unset[0].span),), False))
    # The definitions of `define` cannot see local variables, and may use their names.
    early, late = (shared, own) if algorithm.defined_text else (shared + own, ())
    if early:
        declarations.append(tree.Declaration(early, is_variable=True))
    definitions: list[tree.Unit] = [tree.Declaration(late, is_variable=True)] if late else []
    definitions += writer.definitions()
    return Translation(
        algorithm, tuple(declarations), tuple(definitions), tuple(renamings), options
    )


def _endless_loop(process: Routine) -> Statement | None:
    """The `while TRUE` that is the whole body of a process."""
    first, *others = process.body
    return first if first.verb is Verb.LOOP and not others else None


def _may_end(algorithm: Algorithm) -> bool:
    """False if it is plain that some process is never done."""
    if any(_goes_to_done(routine.body) for routine in algorithm.routines):
        return True
    return not any(map(_endless_loop, algorithm.processes))


def _goes_to_done(block: Block) -> bool:
    """True if there is a `goto Done`. TLA+'s own translator does not count one after a call."""
    for index, statement in enumerate(block):
        if statement.verb is Verb.GOTO and statement.name == DONE:
            if index == 0 or not joined_to_call(block, index - 1):
                return True
        elif any(map(_goes_to_done, statement.blocks)):
            return True
    return False


def _has_several_places(algorithm: Algorithm) -> bool:
    """False if each process repeats a single step, so that nothing needs `pc`."""
    for process in algorithm.processes:
        loop = _endless_loop(process)
        if loop is None or may_end_step(loop) or process.labels[0].modifier:
            return True
    return bool(algorithm.procedures)


class _Writer:
    def __init__(self, algorithm: Algorithm, options: Options) -> None:
        self._algorithm = algorithm
        self._options = options
        self._new = Builder(algorithm.heading)
        self._may_end = not options.is_simplified or _may_end(algorithm)
        self._has_pc = self._may_end or _has_several_places(algorithm)
        self.variables = self._variables()
        indexed = [*algorithm.procedures, *(each for each in algorithm.processes if each.is_set)]
        if not algorithm.has_processes:
            indexed = []
        self._frame = Frame(
            variables=tuple(head.name for heads in self.variables for head in heads),
            indexed=frozenset(each.head.name for routine in indexed for each in routine.locals),
            procedures={procedure.name: procedure for procedure in algorithm.procedures},
        )

    def _variables(self) -> tuple[tuple[Declared, ...], tuple[Declared, ...]]:
        """The variables that `define` can see, and the local ones."""
        algorithm = self._algorithm
        shared = [Declared(PC, algorithm.head.span)] if self._has_pc else []
        shared += [variable.head for variable in algorithm.variables]
        if algorithm.procedures:
            shared.append(Declared(STACK, algorithm.procedures[0].head.span))
        own = (variable.head for routine in algorithm.routines for variable in routine.locals)
        return tuple(shared), tuple(own)

    def definitions(self) -> Iterator[tree.Definition]:
        algorithm = self._algorithm
        new = self._new
        yield new.definition("vars", new.names(self._frame.variables))
        if algorithm.has_processes:
            sets = map(self._identities, algorithm.processes)
            yield new.definition(PROCESSES, reduce(lambda a, b: new.use(r"\cup", a, b), sets))
        # Each action has a place of its own, since coverage and traces tell them apart by it.
        start = Builder(algorithm.head.span)
        yield start.definition("Init", start.all_of(list(self._initial_conjuncts())))
        for procedure in algorithm.procedures:
            yield from self._actions(procedure, ERROR)
        for process in algorithm.processes:
            yield from self._actions(process, DONE)
        if self._has_pc or algorithm.has_processes:
            yield from self._next()
        always = new.use("[]", new.construct("[]_", new.use("Next"), new.use("vars")))
        yield new.definition("Spec", new.all_of([new.use("Init"), always, *self._fairness()]))
        if self._may_end:
            yield new.definition("Termination", new.use("<>", self._all_done()))

    @staticmethod
    def _identities(process: Routine) -> Expression:
        identity = process.identity
        assert identity is not None
        return identity if process.is_set else Builder(identity.span).construct("set", identity)

    def _has_self(self, routine: Routine) -> bool:
        """True if the actions of a routine have the parameter `self`."""
        return self._algorithm.has_processes and (routine.is_set or routine.identity is None)

    def _identity(self, routine: Routine) -> Expression | None:
        return Builder(routine.head.span).use(SELF) if self._has_self(routine) else routine.identity

    def _for_each_process(self, value: Expression) -> Expression:
        if not self._algorithm.has_processes:
            return value
        return self._new.bound(Binder.FUNCTION, self._new.use(PROCESSES), value)

    def _initial_conjuncts(self) -> Iterator[Expression]:
        algorithm = self._algorithm
        new = self._new
        for variable in algorithm.variables:
            yield _initialized(variable, initial_value(variable))
        for routine in algorithm.routines:
            for variable in routine.locals:
                yield _initialized(variable, self._initial_local(routine, variable))
        if algorithm.procedures:
            yield new.use("=", new.use(STACK), self._for_each_process(new.names(())))
        if self._has_pc:
            yield new.use("=", new.use(PC), self._for_each_process(self._first_labels()))

    def _initial_local(self, routine: Routine, variable: Variable) -> Expression:
        new = Builder(variable.span)
        value = initial_value(variable)
        frame = replace(self._frame, identity=self._identity(routine))
        if not self._has_self(routine):
            return value
        domain = routine.identity or new.use(PROCESSES)
        if not variable.is_choice:
            return new.bound(Binder.FUNCTION, domain, frame.read(value))
        anyone = new.bound(Binder("CHOOSE"), domain, new.use("TRUE"))
        return new.construct("->", domain, replace(frame, identity=anyone).read(value))

    def _first_labels(self) -> Expression:
        new = self._new
        processes = self._algorithm.processes
        if len(processes) == 1:
            return new.string(first_label(processes[0]))
        arms = []
        for process in processes:
            assert process.identity is not None
            test = new.use(r"\in" if process.is_set else "=", new.use(SELF), process.identity)
            arms.append((test, new.string(first_label(process))))
        return tree.Case(tuple(arms), None, new.span)

    def _actions(self, routine: Routine, end: str) -> Iterator[tree.Definition]:
        has_self = self._has_self(routine)
        frame = replace(self._frame, identity=self._identity(routine))
        for label, action, span in steps_of(routine, frame, end):
            name = label.name if self._has_pc else routine.name or "Next"
            definition = Builder(label.span).definition(name, action, has_self)
            yield definition._replace(span=span)
        if self._has_pc and routine.name:
            new = Builder(routine.head.span)
            steps = [self._action(routine, label.name, new) for label in routine.labels]
            choice = new.construct("\\/", *steps)._replace(is_chain=True) if steps[1:] else steps[0]
            yield new.definition(routine.name, choice, has_self)

    def _action(
        self, routine: Routine, name: str, new: Builder, caller: Routine | None = None
    ) -> Expression:
        """A use of one of a routine's actions, perhaps on behalf of a process."""
        identity = self._identity(caller or routine)
        return new.use(name, identity) if identity and self._has_self(routine) else new.use(name)

    def _all_done(self) -> Expression:
        new = self._new
        if not self._algorithm.has_processes:
            return new.use("=", new.use(PC), new.string(DONE))
        is_done = new.use("=", new.at(new.use(PC), new.use(SELF)), new.string(DONE))
        return new.bound(Binder.FORALL, new.use(PROCESSES), is_done)

    def _next(self) -> Iterator[tree.Definition]:
        algorithm = self._algorithm
        new = self._new
        calls = [self._action(each, each.name, new) for each in algorithm.procedures]
        if algorithm.has_processes:
            choices = [new.use(each.name) for each in algorithm.processes if not each.is_set]
            disjuncts: list[Expression] = list(choices)
            if calls:
                disjuncts.append(new.bound(Binder.EXISTS, new.use(PROCESSES), new.any_of(calls)))
            for process in algorithm.processes:
                if process.is_set:
                    step = self._action(process, process.name, new)
                    disjuncts.append(new.bound(Binder.EXISTS, self._identities(process), step))
        else:
            disjuncts = [*calls, *(new.use(label.name) for label in algorithm.processes[0].labels)]
        if self._may_end and self._options.has_done_disjunct:
            end = Builder(algorithm.ending)
            stays = end.all_of([self._all_done(), *end.unchanged(["vars"])])
            yield end.definition(TERMINATING, stays)
            disjuncts.append(new.use(TERMINATING))
        yield new.definition("Next", new.any_of(disjuncts))

    def _fairness(self) -> Iterator[Expression]:
        algorithm = self._algorithm
        new = self._new
        option = self._options.fairness or ("wf" if self._options.termination else "")
        if option == "nof" and algorithm.has_processes:
            return
        is_whole = option == "wfNext" or (option in _FAIRNESS and not algorithm.has_processes)
        if algorithm.is_fair or is_whole:
            yield new.construct("WF_", new.use("Next"), new.use("vars"))
        if not algorithm.has_processes:
            return
        for process in algorithm.processes:
            if kind := process.fairness or _FAIRNESS.get(option):
                routines = [process, *self._called_by(process)]
                parts = [part for each in routines for part in self._fair(each, process, kind)]
                own = Builder(process.head.span)
                if process.is_set:
                    yield own.bound(Binder.FORALL, self._identities(process), own.all_of(parts))
                else:
                    yield from parts

    def _called_by(self, process: Routine) -> list[Routine]:
        """The procedures that a process may get to."""
        macros = () if self._options.is_fair_through_macros else self._algorithm.macros
        missed = {statement.span for macro in macros for statement in statements_in(macro.body)}
        reached = [process]
        for routine in reached:
            for statement in statements_in(routine.body):
                if statement.verb is Verb.CALL and statement.span not in missed:
                    callee = self._frame.procedures[statement.name]
                    if all(callee is not known for known in reached):
                        reached.append(callee)
        return reached[1:]

    def _fair(self, routine: Routine, process: Routine, kind: str) -> Iterator[Expression]:
        """The fairness of a process while it is in a routine."""
        new = Builder(routine.head.span)
        action = self._action(routine, routine.name, new, process)
        exempt = [new.string(label.name) for label in routine.labels if label.modifier == "-"]
        if exempt:
            place = new.at(new.use(PC), self._identity(process))
            if len(exempt) == 1:
                test = new.use("#", place, exempt[0])
            else:
                test = new.use(r"\notin", place, new.construct("set", *exempt))
            action = new.construct("/\\", test, action)._replace(is_chain=True)
        yield new.construct(kind, action, new.use("vars"))
        for label in routine.labels:
            if label.modifier == "+" and kind == "WF_":
                new = Builder(label.span)
                yield new.construct(
                    "SF_", self._action(routine, label.name, new, process), new.use("vars")
                )


def _initialized(variable: Variable, value: Expression) -> Expression:
    new = Builder(variable.span)
    name = Builder(variable.head.span).use(variable.head.name)
    return new.use(r"\in" if variable.is_choice else "=", name, value)
