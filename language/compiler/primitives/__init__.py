"""Entries for the built-in functions and methods. Importing the package fills the tables."""

from . import dictionaries, folds, lists, numbers, objects, sequences, sets, spec_functions

__all__ = [
    "dictionaries",
    "folds",
    "lists",
    "numbers",
    "objects",
    "sequences",
    "sets",
    "spec_functions",
]
