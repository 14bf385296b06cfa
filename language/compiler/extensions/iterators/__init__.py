"""Iterators: `zip`, `map`, `filter`, `reversed`, `iter` and `itertools`."""

from . import arrangements, combining, cursors, endless, groups, positional

__all__ = ["arrangements", "combining", "cursors", "endless", "groups", "positional"]
