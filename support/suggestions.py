"""Error messages for unknown names, with suggestions."""

from __future__ import annotations

import difflib
import re
import textwrap
from collections.abc import Iterable, Sequence

from .errors import UsageError

_WIDTH = 80  # columns
_NAMED = 4  # models named in a hint


def brief(text: str) -> str:
    """Shorten a very long name for a message."""
    return text if len(text) <= 100 else f"{text[:80]}...{text[-10:]}"


def suggestion(given: str, allowed: Iterable[str], most: int = 1, cutoff: float = 0.6) -> str:
    """The question "did you mean ...?" with the nearest names; empty if none is near."""
    close = difflib.get_close_matches(brief(given), list(allowed), most, cutoff)
    return f"did you mean {' or '.join(map(repr, close))}?" if close else ""


def unknown(
    what: str, given: str, allowed: Iterable[str], hint: str = "", *, only_close: bool = False
) -> UsageError:
    """An error that names what was given and what is allowed, close matches first.

    With `only_close`, it ends after the close matches.
    """
    names = list(dict.fromkeys(allowed))
    given = brief(given)
    what = what.rstrip(":")
    close = difflib.get_close_matches(given, names, n=3)
    ordered = close + [name for name in names if name not in close]
    kind, *owner = re.split("(?= of | in )", what, maxsplit=1)
    lines = [f"unknown {kind} {given!r}{''.join(owner)}"]
    if close:
        lines.append(f"  {suggestion(given, close, 3)}")
    if only_close:
        return UsageError("\n".join(lines))
    listed = f"  allowed: {', '.join(ordered)}" if ordered else f"  there is no {what}"
    lines += textwrap.wrap(
        listed, _WIDTH, subsequent_indent="    ", break_long_words=False, break_on_hyphens=False
    )
    if hint:
        lines.append(f"  {hint}")
    return UsageError("\n".join(lines))


def has_it(owners: Sequence[str]) -> str:
    """A hint that names the models which have the requested name; empty if none does."""
    if not owners:
        return ""
    named = list(owners[:_NAMED])
    more = len(owners) - _NAMED
    if more > 0:
        named.append(f"{more} other{'s' if more > 1 else ''}")
    told = named[0] if len(named) == 1 else f"{', '.join(named[:-1])} and {named[-1]}"
    return f"{told} {'has' if len(owners) == 1 else 'have'} it"
