"""Holds the IR of a module against the evaluator, state by state."""

import random
from dataclasses import replace

from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.ir.verifier import verify
from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.evaluation.evaluator import Evaluator
from quorate.language.tlaplus.formulas.specifying import specification_of
from quorate.language.tlaplus.modules.reading import read_module
from quorate.language.tlaplus.translation.hints import Hints
from quorate.language.tlaplus.translation.translating import translate
from quorate.language.values.labels import Trap, Trapped

ERROR = "an error"


def outcome(function, *arguments, **keywords):
    try:
        return function(*arguments, **keywords)
    except (EvaluationError, Trapped):
        return ERROR


class Twins:
    def __init__(self, path, cfg=None):
        module = read_module(path, cfg)
        self.evaluator = Evaluator(module)
        self.specification = specification_of(module, self.evaluator)
        self.actions = {a.name: self.evaluator.steps(a.body) for a in self.specification.actions}
        self.initial = list(self.evaluator.initial_states(self.specification.init))
        constraint = self.specification.constraint
        self.allowed = self.evaluator.predicate(constraint) if constraint else lambda _: True

    def successors(self, state):
        found = {name: outcome(steps, state) for name, steps in self.actions.items()}
        return {
            name: steps if steps is ERROR else [target for _, target in steps]
            for name, steps in found.items()
            if steps
        }

    def walk(self, steps):
        """The states of random runs, and those with all their successors."""
        rng = random.Random(0)
        visited = {}
        seen = dict.fromkeys(self.initial)
        state = rng.choice(self.initial)
        for _ in range(steps):
            visited[state] = None
            groups = [group for group in self.successors(state).values() if group is not ERROR]
            seen.update((target, None) for group in groups for target in group)
            new = [[s for s in g if s not in visited and outcome(self.allowed, s)] for g in groups]
            state = rng.choice(rng.choice([group for group in new if group] or [self.initial]))
        return list(visited), list(seen)

    def translate(self, states, **hints):
        return self._translated(Hints(states, **hints))

    def _translated(self, hints):
        self.hints = replace(hints, warnings=frozenset(self.evaluator.warnings))
        self.translation = translate(self.specification, self.evaluator, self.hints)
        return self.translation

    def differences(self, states):
        """Each is what differs, the state, the evaluator's answer and that of the IR.

        As in a search, the IR loses the trap for each warning that the evaluator gives.
        """
        found = list(self._differences(states))
        while found and self.evaluator.warnings - self.hints.warnings:
            self._translated(self.hints)
            found = list(self._differences(states))
        yield from found

    def _differences(self, states):
        translation = self.translation
        problems = verify(translation.ir)
        assert not problems, str(problems[0])
        compiled = IREvaluator(translation.ir, translation.universe)
        starts = compiled.initial_states()
        if self._decoded(starts) != set(self.initial):
            yield "the start", None, self.initial, self._decoded(starts)
            return
        for state in states:
            encoded = translation.encoded(state) + starts[0][len(state) :]
            assert translation.decoded(encoded) == state
            steps = compiled.successors(encoded)
            expected = self.successors(state)
            for name in self.actions:
                wanted = expected.get(name, [])
                found = self._decoded([s.target for s in steps if s.label.action == name])
                if found != (wanted if wanted is ERROR else set(wanted)):
                    yield name, state, wanted, found
            targets = [step.target for step in steps if not isinstance(step.target, Trap)]
            yield from self._claims(compiled, encoded, targets[:3])

    def _decoded(self, states):
        if any(isinstance(state, Trap) for state in states):
            return ERROR
        return set(map(self.translation.decoded, states))

    def _claims(self, compiled, encoded, targets):
        decoded = self.translation.decoded
        state = decoded(encoded)
        if outcome(self.allowed, state) != outcome(compiled.allowed, encoded):
            yield "the constraint", state, outcome(self.allowed, state), None
        for claim in self.specification.claims:
            holds = self.evaluator.predicate(claim.predicate, claim.cases.names)
            for after in targets if claim.kind.of_steps else [None]:
                for number, case in enumerate(claim.cases.values):
                    wanted = outcome(holds, state, after and decoded(after), *case)
                    arguments = (number,) if case else ()
                    found = outcome(compiled.holds, claim.name, encoded, after, arguments=arguments)
                    if found != wanted:
                        yield claim.name, state, wanted, found
