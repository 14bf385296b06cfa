"""Refuses the entries of `trusted`, `plays` and `automatic` that name nothing in the spec."""

from __future__ import annotations

from collections.abc import Iterable

from quorate.harness.assumptions import (
    Assumptions,
    TrustedGuard,
    listed_as_automatic,
    played_actions,
)
from quorate.language.base.kinds import Kind
from quorate.language.declare.flaws import with_flaws
from quorate.language.instance import Instance
from quorate.language.observable import unguarded
from quorate.support.suggestions import suggestion, unknown


def require_named_actions(adapter: object, instance: Instance) -> None:
    """Raise UsageError for an entry whose action the spec lacks.

    A module may have more actions in another configuration, so only a near miss counts there.
    """
    actions = [action.name for action in instance.ir.actions]
    entries = [
        *(("trusted", entry.action) for entry in Assumptions.of(adapter).entries),
        *(("plays", name) for name in played_actions(adapter)),
        *(("automatic", name) for name in listed_as_automatic(adapter)),
    ]
    for attribute, name in entries:
        if isinstance(name, Kind) or name in actions:
            continue
        if instance.spec is None:
            is_wrong = bool(suggestion(name, actions, cutoff=0.75))
        else:  # The compiler leaves out the actions that these parameters switch off.
            is_wrong = not hasattr(with_flaws(instance.spec), name)
        if is_wrong:
            raise unknown(f"action in `{attribute}`", name, actions)


def require_trusted_guards(unused: Iterable[TrustedGuard], instance: Instance) -> None:
    """Raise UsageError if an entry has had no effect because no guard is written like it."""
    for entry in unused:
        semantics = unguarded(instance, lambda _: True) if entry.condition else None
        action = str(entry.action)
        if semantics is None or action not in semantics.actions:
            continue
        texts = semantics.guard_texts(action)
        if texts and not any(entry.covers(action, semantics.actions[action], x) for x in texts):
            raise unknown(
                f"guard of {action} in `trusted`", entry.condition, texts, only_close=True
            )
