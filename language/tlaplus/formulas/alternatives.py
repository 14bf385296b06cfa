r"""Splits actions into the alternatives among which TLC's simulation chooses with equal odds.

`\E n \in Nodes : Send(n) \/ Crash(n)` has two for each node. A conjunction is never split here,
and neither is an `\E` over a set that depends on the state, such as that of the messages. Unlike
under TLC, a conjunction with several named actions has been split before, by `actions.py`.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ..core.specification import Action, Cases, Specification
from ..core.terms import Binder, Binding, Builtin, Call, Labelled, Let, Term
from ..core.uses import Level, UseTable
from ..evaluation.evaluator import Evaluator
from .rewriting import AND, applied, unfolded
from .temporal import Conjunct, has_constant_domains

_MOST_CASES = 10_000
_MOST_UNFOLDINGS = 1000  # Definitions that call each other twice have exponentially many.


def alternatives_of(specification: Specification, evaluator: Evaluator) -> Iterator[Action]:
    """The parts of each action, under its name. Each of their `cases` is an alternative."""
    splitter = _Splitter(evaluator)
    for action in specification.actions:
        counting = None
        body = action.body
        if specification.module.level is not None:
            assert isinstance(body, Builtin)
            counting, body = body.arguments
        for part, cases in splitter.parts(Conjunct(body, action.span), Cases()):
            own = part.for_one_case(part.term)
            if counting is not None:
                own = applied(AND, counting, own)
            yield replace(action, body=own, cases=cases)


class _Splitter:
    def __init__(self, evaluator: Evaluator) -> None:
        self._evaluator = evaluator
        self._uses = UseTable()
        self._unfoldings = 0

    def parts(self, whole: Conjunct, cases: Cases) -> list[tuple[Conjunct, Cases]]:
        match term := whole.term:
            case Builtin("\\/", parts) | Builtin("/\\", (_,) as parts):
                return [found for part in parts for found in self.parts(whole.at(part), cases)]
            case Let(_, body):
                return self.parts(whole.at(body, term), cases)
            case Labelled(_, body):
                inner = self.parts(whole.at(body), cases)
                return [(part.at(replace(term, body=part.term)), own) for part, own in inner]
            case Binding(Binder.EXISTS, _, body) if more := self._cases(whole.at(body, term), term):
                return self.parts(whole.at(body, term), more)
            case Call(definition, given) if not definition.is_recursive and self._may_unfold(given):
                inner = self.parts(whole.at(unfolded(term)), cases)
                if len(inner) > 1 or inner[0][1] is not cases:
                    return inner
        return [(whole, cases)]

    def _may_unfold(self, arguments: tuple[Term, ...]) -> bool:
        self._unfoldings += 1
        are_constant = (self._uses.of(it).level is Level.CONSTANT for it in arguments)
        return self._unfoldings < _MOST_UNFOLDINGS and all(are_constant)

    def _cases(self, inside: Conjunct, binding: Binding) -> Cases | None:
        """The values of all names that are bound so far, if they can be listed."""
        if not has_constant_domains(binding, self._uses):
            return None
        values = self._evaluator.constant_or_none(inside.set_of_cases(), _MOST_CASES)
        order = self._evaluator.module.order
        return Cases(inside.names, tuple(order.sorted(values))) if values else None
