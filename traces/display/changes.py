"""Puts the differences between two states into words."""

from __future__ import annotations

import re
from collections.abc import Iterator

from rich.text import Text

from quorate.language.values.tuples import Row

from ..claims.explanation import Explanation
from ..differences import FieldDiff
from ..formatting import show
from ..state_edits import state_edits
from ..trace import Trace
from .contrasts import net_elements

OLD = "red"
NEW = "green"
STEP = "bold cyan"
FAINT = "dim"
BAD = "bold red"


def why_lines(why: Explanation, most: int | None = None) -> Iterator[Text]:
    """The values that make a claim false, or the first `most` of them."""
    shown = why.values[: None if most is None or len(why.values) <= most + 1 else most]
    width = max((len(one.field) for one in shown), default=0)
    yield Text(why.heading, style=BAD)
    yield from (Text.assemble("  ", (one.field.ljust(width), BAD), "  ", one.text) for one in shown)
    if rest := len(why.values) - len(shown):
        yield Text(f"  and {rest} more values", style=FAINT)


def field_text(field: str, why: Explanation | None, width: int = 0) -> Text:
    """The name of a field, which stands out if it makes a claim false."""
    return Text.assemble((field.ljust(width), BAD if why and why.marks(field) else ""), " ")


def changes_of(trace: Trace, step: int) -> tuple[FieldDiff, ...]:
    """The changes of a step, except those that the line about a process's move tells."""
    found = tuple(state_edits(trace.shown(step - 1), trace.shown(step)))
    move = trace.move(step)
    if move is None:
        return found
    key = move.arguments[0] if len(move.arguments) == 1 else Row(move.arguments)
    entry = f"[{show(key)}]" if move.arguments else ""
    own = "|".join(re.escape(name + entry) for name in move.process.variables)
    return tuple(one for one in found if not re.match(rf"({own})(?!\w)", one.field))


def change_texts(found: FieldDiff) -> list[Text]:
    """The words after the name of a field that changed: one text, or one for each element."""
    if found.elements:
        lost, gained = net_elements(found)
        return [
            *(Text.assemble("loses ", (one, OLD)) for one in lost),
            *(Text.assemble("gains ", (one, NEW)) for one in gained),
        ]
    if not found.left:
        return [Text.assemble("= ", (found.right[0], NEW), " (new)")]
    if not found.right:
        return [Text.assemble("removed (was ", (found.left[0], OLD), ")")]
    return [Text.assemble((found.left[0], OLD), " → ", (found.right[0], NEW))]
