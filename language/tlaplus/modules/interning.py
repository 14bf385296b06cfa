"""The order in which TLC first meets names, which is its order of strings and model values.

TLC reads the configuration, then the identifiers of all modules from the root down, and last
their strings, from the extended modules up.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ..syntax.configuration import Assignment
from ..syntax.cursor import unquoted
from ..syntax.tokens import STRING
from .resolving import Resolution


def interned_names(resolution: Resolution, assignments: Iterable[Assignment]) -> Iterator[str]:
    """The names in TLC's order, with repetitions."""
    for assignment in assignments:
        yield from assignment.words
    for source in resolution.finder.sources.values():
        yield from (token.text for token in source.tokens)
    for source in dict.fromkeys(module.source for module in resolution.modules):
        yield from (unquoted(token.text) for token in source.tokens if token.kind == STRING)
