"""Observed events of a running implementation, with the spec steps they may correspond to."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.language.ir.nodes import Kind
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.traces.partial_states import Named


@dataclass(frozen=True)
class ObservedEvent:
    """An event of an implementation. On the spec it may be no step, one, or several.

    `kind` and, where they are known, `label` and `message` say with which step it begins; `sent`
    has the messages that it sends, as the spec writes them, and `shown` the state after it.
    """

    text: str
    kind: Kind
    shown: Named
    label: Label | None = None
    message: Value = None
    sent: frozenset[Value] = frozenset()
