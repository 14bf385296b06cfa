"""Expands the calls of macros."""

from __future__ import annotations

from dataclasses import replace

from quorate.support.plurals import counted
from quorate.support.suggestions import suggestion

from ...base.diagnostics import Code
from ..syntax.errors import error
from .algorithm import Algorithm, Block, Macro, Statement, Verb, statements_in
from .substituting import size_of, substituted_block

MAX_NODES = 1_000_000


def without_macros(algorithm: Algorithm) -> Algorithm:
    """An algorithm with the body of each macro in the place of its calls. Raises SpecErrors."""
    expansion = _Expansion(algorithm)
    return algorithm.with_each(lambda each: replace(each, body=expansion.block(each.body, ())))


def require_arguments(call: Statement, count: int) -> None:
    """Raise SpecErrors unless a call has so many arguments."""
    if len(call.expressions) != count:
        message = f"`{call.name}` takes {counted(count, 'argument')}, not {len(call.expressions)}"
        raise error(Code.CALL, message, call.span)


def _require_no_label(macro: Macro) -> None:
    advice = "label its call, or use a procedure"
    for statement in statements_in(macro.body):
        if statement.label is not None:
            raise error(Code.SYNTAX, "a macro cannot have a label", statement.label.span, advice)


class _Expansion:
    def __init__(self, algorithm: Algorithm) -> None:
        self._procedures = [procedure.name for procedure in algorithm.procedures]
        self._macros: dict[str, Macro] = {}
        self._nodes = 0
        for macro in algorithm.macros:
            _require_no_label(macro)
            if self._macros.setdefault(macro.head.name, macro) is not macro:
                message = f"there already is a macro `{macro.head.name}`"
                raise error(Code.DECLARATION, message, macro.head.span)

    def block(self, block: Block, callers: tuple[str, ...]) -> Block:
        statements: list[Statement] = []
        for statement in block:
            if callers:
                self._count(statement)
            if statement.verb is Verb.MACRO:
                first, *others = self.block(
                    self._body(statement, callers), (*callers, statement.name)
                )
                statements += [replace(first, label=statement.label), *others]
            else:
                blocks = tuple(self.block(inner, callers) for inner in statement.blocks)
                statements.append(replace(statement, blocks=blocks))
        return tuple(statements)

    def _count(self, statement: Statement) -> None:
        self._nodes += 10 + size_of(statement.expressions)
        if self._nodes > MAX_NODES:
            message = "the macros expand to too large an algorithm"
            raise error(Code.SIZE, message, statement.span, "use definitions or procedures")

    def _body(self, call: Statement, callers: tuple[str, ...]) -> Block:
        if call.name not in self._macros:
            advice = suggestion(call.name, self._macros)
            if call.name in self._procedures:
                advice = f"write `call {call.name}(...)` for a procedure"
            raise error(Code.NAME, f"there is no macro `{call.name}`", call.span, advice)
        if call.name in callers:
            message = f"the macro `{call.name}` calls itself"
            raise error(Code.CALL, message, call.span, "only a procedure can be recursive")
        macro = self._macros[call.name]
        require_arguments(call, len(macro.parameters))
        names = (parameter.name for parameter in macro.parameters)
        arguments = dict(zip(names, call.expressions, strict=True))
        return substituted_block(macro.body, lambda name, _: arguments.get(name))
