"""Known mistakes in counting a majority. See `flaws.py` for the mistakes in the other rules."""

from __future__ import annotations

from collections.abc import Collection

from .options import RaftFlaw

QUORUM_FLAWS = frozenset(
    {RaftFlaw.DUPLICATE_VOTES_COUNTED, RaftFlaw.MAJORITY_HALF, RaftFlaw.JOINT_QUORUM_OVER_UNION}
)


def has_flawed_quorum(
    names: Collection[str], new: tuple[str, ...], old: tuple[str, ...], flaws: frozenset[RaftFlaw]
) -> bool:
    """`Configuration.has_quorum` with some of `QUORUM_FLAWS`."""
    counted = names if RaftFlaw.DUPLICATE_VOTES_COUNTED in flaws else set(names)

    def is_majority(voters: Collection[str]) -> bool:
        twice = 2 * sum(name in voters for name in counted)
        return twice >= len(voters) > 0 if RaftFlaw.MAJORITY_HALF in flaws else twice > len(voters)

    if RaftFlaw.JOINT_QUORUM_OVER_UNION in flaws:
        return is_majority({*new, *old})
    return is_majority(new) and (not old or is_majority(old))
