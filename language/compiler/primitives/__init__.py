"""Built-in functions, methods and operators. Importing the package fills the tables."""

from . import (
    binary_operators,
    dictionaries,
    folds,
    lists,
    numbers,
    objects,
    processes,
    sequences,
    sets,
    spec_functions,
)

__all__ = [
    "binary_operators",
    "dictionaries",
    "folds",
    "lists",
    "numbers",
    "objects",
    "processes",
    "sequences",
    "sets",
    "spec_functions",
]
