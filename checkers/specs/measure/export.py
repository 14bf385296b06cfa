"""Writes a chain for other tools: in the language of PRISM, which Storm reads too, or as DRN."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise

import numpy as np

from quorate.support.errors import UsageError

from .answers import require_time_passes
from .chain import MarkovChain
from .figures import MarkovQuery
from .instants import is_event
from .rewards import holds
from .solving.elimination import eliminate_states
from .solving.process import MarkovProcess, RewardStructure


class _ExportedMarkovChain:
    """A chain of timed states alone. A counter is a reward for each second in a state."""

    def __init__(self, chain: MarkovChain, question: MarkovQuery) -> None:
        process = chain.process()
        counters = chain.mover.rates.counters
        require_time_passes(chain, process)
        passing = ~chain.timed
        passing[chain.start] = False
        if (passing & chain.decides & process.reachable).any():
            raise chain.undecided(passing & process.reachable, "--export needs chances for")
        rewards = np.zeros((process.size, len(counters)))
        for number in range(len(counters)):
            rewards[:, number] = process.earned(RewardStructure(edges=chain.costs(number)))
        live = np.flatnonzero(process.reachable)
        among_live = process.rates[live][:, live]
        rates, rewards = eliminate_states(among_live, passing[live], rewards[live])
        nodes = live[~passing[live]]
        kept = nodes != chain.start
        begin = rates[~kept][:, kept].toarray()[0]
        self.initial = set(np.flatnonzero(begin).tolist())
        self.rates = rates[kept][:, kept].sorted_indices()
        self.rewards = dict(zip(map(_name, counters), rewards[kept].T.tolist(), strict=True))
        if question.mean:
            states = nodes[kept]
            amounts = np.zeros(len(states))
            known = ~chain.bound[states]
            amounts[known] = chain.mover.amounts(question.mean, chain.rows[states[known]])
            self.rewards[_name(f"mean_{question.mean}")] = amounts.tolist()
        first = chain.target[chain.source == chain.start]
        listed = chain.decides[chain.start] and chain.timed[first].all()
        if len(self.initial) > 1 and not listed:
            _require_start_forgotten(process, question)
            if not chain.decides[chain.start]:
                self.rewards["initial_probability"] = (begin / begin.sum()).tolist()
        if question.reach:
            _require_goal_seen(chain, process, question)
        flags = [*chain.truth[nodes[kept]].T, chain.bound[nodes[kept]]]
        self.labels = dict(zip([*map(_name, question.methods), "at_bound"], flags, strict=True))

    def rows(self) -> Iterator[list[tuple[int, float]]]:
        """The edges of each state. Both tools want a loop in a state that has none."""
        rates = self.rates
        target = rates.indices.tolist()
        rate = rates.data.tolist()
        for state, (start, end) in enumerate(pairwise(rates.indptr.tolist())):
            yield list(zip(target[start:end], rate[start:end], strict=True)) or [(state, 1.0)]


def _require_start_forgotten(process: MarkovProcess, question: MarkovQuery) -> None:
    if question.reach or len(process.closed(process.reachable)) > 1:
        what = "--reach" if question.reach else "the long run"
        raise UsageError(
            f"--export: time begins in one of several states by chance, on which {what} depends, "
            "and the formats cannot say that: let a step with a duration make the choice"
        )


def _require_goal_seen(chain: MarkovChain, process: MarkovProcess, question: MarkovQuery) -> None:
    goal = holds(question, question.reach, chain.truth)
    passed = (goal & ~chain.timed & process.reachable)[chain.source] & ~goal[chain.target]
    passed &= (chain.source != chain.start) & (chain.target < chain.start)
    if passed.any() and is_event(chain, question.reach, goal):
        action = chain.effects(passed)[0].action
        raise UsageError(
            f"--export: the instant step {action} leaves a state of --reach {question.reach}, "
            "and an export has no such states: give the step a duration"
        )


def _name(text: str) -> str:
    return re.sub(r"\W|^(?=\d)", "_", text, flags=re.ASCII)


def _among(states: Sequence[int]) -> str:
    """A condition as a balanced tree of ranges, since parsers recurse on a long chain of `|`."""
    if not states:
        return "false"
    if states[-1] - states[0] == len(states) - 1:
        return f"s={states[0]}" if len(states) == 1 else f"(s>={states[0]} & s<={states[-1]})"
    half = len(states) // 2
    return f"({_among(states[:half])} | {_among(states[half:])})"


def _prism(chain: _ExportedMarkovChain) -> Iterator[str]:
    yield from ("ctmc", "module chain", f"  s : [0..{max(chain.rates.shape[0] - 1, 1)}];")
    for state, row in enumerate(chain.rows()):
        yield f"  [] s={state} -> " + " + ".join(f"{rate!r}:(s'={to})" for to, rate in row) + ";"
    yield from ("endmodule", f"init {_among(sorted(chain.initial))} endinit")
    for name, flags in chain.labels.items():
        yield f'label "{name}" = {_among(np.flatnonzero(flags).tolist())};'
    for name, values in chain.rewards.items():
        earning = [f"  s={state} : {value!r};" for state, value in enumerate(values) if value]
        yield from (f'rewards "{name}"', *(earning or ["  true : 0;"]), "endrewards")


def _drn(chain: _ExportedMarkovChain) -> Iterator[str]:
    size = chain.rates.shape[0]
    yield from ("@type: CTMC", "@parameters", "", "@reward_models", " ".join(chain.rewards))
    yield from ("@nr_states", str(size), "@nr_choices", str(size), "@model")
    for state, row in enumerate(chain.rows()):
        words = [f"state {state} !{sum(rate for _, rate in row)!r}"]
        if chain.rewards:
            words.append(f"[{', '.join(repr(one[state]) for one in chain.rewards.values())}]")
        words += ["init"] * (state in chain.initial)
        yield " ".join(words + [name for name, flags in chain.labels.items() if flags[state]])
        yield "\taction 0"
        yield from (f"\t\t{to} : {rate!r}" for to, rate in row)


def export_chain(chain: MarkovChain, question: MarkovQuery, *, drn: bool) -> str:
    """The text of a chain, with a label for each method. Raises UsageError if it cannot be had."""
    lines = (_drn if drn else _prism)(_ExportedMarkovChain(chain, question))
    return "// Rates and rewards are per second.\n" + "\n".join(lines) + "\n"
