"""Built-in functions, methods and operators. Importing the package fills the tables.

To add a built-in function, write an entry in the module for its kind of value. The entry names the
function and the IR types of its arguments, and gets those translated. In `numbers.py`, with
`import operator`:

    @primitive(operator.index, IntType)
    def _index(body: Builder, node: ast.Call, number: Expr) -> Expr:
        return number

Then add a line that calls the function to `VALUES` in `tests/language/constructs/test_library.py`,
which compares it with CPython.

Build the result with `../core/construct.py`, or translate Python that means the same, as in
`body.expression(written("A.count(B)", node, A=..., B=...))`. `written` is in
`language/syntax/templates.py`. If the function takes keywords or iterables, use `FUNCTIONS.entry`,
and read the arguments with `arguments.given`. Methods, operators, patterns, statements and
iterators have their own tables in `../dispatch/tables.py`. A rare function goes into
`../extensions/`, and into `EXTENSIONS` in `../dispatch/registry.py`.
"""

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
