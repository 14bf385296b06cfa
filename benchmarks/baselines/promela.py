"""Promela for two-phase commit and Paxos, with the states of the built-in models.

Both are in the form in which SPIN is fastest: one process, one `d_step` an action, sets as bits.
Steps that change nothing are left out, so SPIN generates fewer states than the explorer does.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import combinations

_Step = tuple[str, str]
"""A guard and its effect."""


def two_phase_commit(rms: int) -> str:
    """Two bits of `rm` for each resource manager: working, prepared, committed, aborted."""
    assert rms <= 15, "the sets are shorts"
    steps = [
        (f"tm == 0 && prepared == {(1 << rms) - 1}", "tm = 1; commit = 1"),
        ("tm == 0", "tm = 2; aborts = 1"),
    ]
    for number in range(rms):
        bit = 1 << number
        at = 2 * number
        state = f"((rm >> {at}) & 3)"
        others = ~(3 << at) & 0x7FFFFFFF
        steps += [
            (f"tm == 0 && (sent & {bit}) && !(prepared & {bit})", f"prepared = prepared | {bit}"),
            (f"{state} == 0", f"rm = rm | {1 << at}; sent = sent | {bit}"),
            (f"{state} == 0", f"rm = rm | {3 << at}"),
            (f"commit && {state} != 2", f"rm = (rm & {others}) | {2 << at}"),
            (f"aborts && {state} != 3", f"rm = rm | {3 << at}"),
        ]
    return _model("int rm; short prepared; short sent; byte tm; bit commit; bit aborts;", steps)


def paxos(acceptors: int, values: int, ballots: int) -> str:
    """Ballots count from 1 in `maxBal` and `maxVBal`. Messages 1a, 2a and 2b are bits.

    An acceptor sends at most one 1b for a ballot, so that is a byte: 0 if it is not sent, 1 if it
    reports no vote, and otherwise 2 plus the number of the vote.
    """
    assert ballots <= 8, "the messages 1a are a byte"
    assert ballots * values <= 31, "the messages 2a are an int"
    variables = (
        f"byte maxBal[{acceptors}]; byte maxVBal[{acceptors}]; byte maxVal[{acceptors}];\n"
        f"byte m1a; int m2a; int m2b[{acceptors}]; byte m1b[{acceptors * ballots}];"
    )
    return _model(variables, _paxos_steps(acceptors, values, ballots))


def _paxos_steps(acceptors: int, values: int, ballots: int) -> Iterator[_Step]:
    for b in range(ballots):
        votes = [1 << (b * values + v) for v in range(values)]
        promises = [f"m1b[{a * ballots + b}]" for a in range(acceptors)]
        yield f"!(m1a & {1 << b})", f"m1a = m1a | {1 << b}"
        for a, promise in enumerate(promises):
            last = f"(maxVBal[{a}] == 0 -> 1 : 2 + (maxVBal[{a}] - 1) * {values} + maxVal[{a}])"
            joins = f"maxBal[{a}] = {b + 1}"
            yield f"(m1a & {1 << b}) && maxBal[{a}] < {b + 1}", f"{joins}; {promise} = {last}"
            for v, vote in enumerate(votes):
                sends = f"m2b[{a}] = m2b[{a}] | {vote}"
                yield (
                    f"(m2a & {vote}) && maxBal[{a}] <= {b + 1} && !(m2b[{a}] & {vote})",
                    f"{joins}; maxVBal[{a}] = {b + 1}; maxVal[{a}] = {v}; {sends}",
                )
        for v, vote in enumerate(votes):
            quorums = combinations(promises, acceptors // 2 + 1)
            safe = _any(_shows_safe(quorum, v, values, b) for quorum in quorums)
            yield f"!(m2a & {sum(votes)}) && {safe}", f"m2a = m2a | {vote}"


def _shows_safe(promises: tuple[str, ...], value: int, values: int, ballot: int) -> str:
    """All have promised, and the highest vote that they report is for the value, if any is."""
    cases = [_all(f"{one} == 1" for one in promises)]
    for earlier in range(ballot):
        first = 2 + earlier * values
        reported = _any(f"{one} == {first + value}" for one in promises)
        cases.append(_all([reported, *(f"{one} < {first + values}" for one in promises)]))
    return _all([*(f"{one} > 0" for one in promises), _any(cases)])


def _all(conditions: Iterable[str]) -> str:
    return f"({' && '.join(conditions)})"


def _any(conditions: Iterable[str]) -> str:
    return f"({' || '.join(conditions)})"


def _model(variables: str, steps: Iterable[_Step]) -> str:
    options = "".join(f"  :: d_step {{ ({guard}) -> {effect} }}\n" for guard, effect in steps)
    return f"{variables}\nactive proctype P() {{\n  do\n{options}  od\n}}\n"
