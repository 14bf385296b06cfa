"""Parses an algorithm in either syntax: with braces, or with `begin` and `end`."""

from __future__ import annotations

import textwrap
from collections.abc import Callable
from dataclasses import replace
from typing import TypeVar

from ...base.diagnostics import Code, SpecErrors
from ..syntax import tree
from ..syntax.errors import error
from ..syntax.parsing import ModuleParser
from ..syntax.tokens import END, FOOTER, NAME, STRING, Token, scanned
from .algorithm import Algorithm, Block, Label, Macro, Routine, Statement, Variable, Verb

T = TypeVar("T")

_SECTIONS = ("define", "macro", "procedure", "process", "fair", "begin")
_CLOSERS = ("end", "else", "elsif", "or", "}")
_WITH_EXPRESSION = {
    "await": Verb.AWAIT,
    "when": Verb.AWAIT,
    "assert": Verb.ASSERT,
    "print": Verb.PRINT,
}
_WITHOUT_EXPRESSION = {"skip": Verb.SKIP, "return": Verb.RETURN}
_RESERVED = {
    *("begin", "end", "if", "then", "else", "elsif", "either", "or", "while", "do", "with"),
    *("goto", "call", "variable", "variables", "define", "macro", "procedure", "process"),
    *_WITH_EXPRESSION,
    *_WITHOUT_EXPRESSION,
}
# They are operators in TLA+, but end an expression here.
_SEPARATORS = {":=": "assign", "||": "and also"}


def parse_algorithm(text: str, file: str, start: int) -> Algorithm:
    """The algorithm whose `--` is at `start`. Raises SpecErrors."""
    tokens, failure = algorithm_tokens(text, file, start)
    parser = _AlgorithmParser(tokens, file, text)
    try:
        return parser.algorithm()
    except SpecErrors:
        if failure is not None and parser.token.kind == END:
            raise failure from None
        raise


def algorithm_tokens(text: str, file: str, start: int) -> tuple[list[Token], SpecErrors | None]:
    """The tokens up to the end of the comment, or up to an error: prose may follow an algorithm."""
    tokens: list[Token] = []
    failure = None
    try:
        for token in scanned(text, file, start, ";"):
            if token.kind == ")" and tokens[-1].text.endswith("*") and _touch(tokens[-1], token):
                tokens.pop()
                break
            if token.kind == FOOTER:
                break
            token.kind = _SEPARATORS.get(token.kind, token.kind)
            tokens.append(token)
    except SpecErrors as errors:
        failure = errors
    last = tokens[-1]
    return [*tokens, Token(END, "", last.line, last.column + len(last.text), 0)], failure


def _touch(left: Token, right: Token) -> bool:
    return (left.line, left.column + len(left.text)) == (right.line, right.column)


class _AlgorithmParser(ModuleParser):
    def __init__(self, tokens: list[Token], file: str, text: str) -> None:
        super().__init__(tokens, file)
        self._text = text
        self._has_braces = False

    def algorithm(self) -> Algorithm:
        first = self.take()
        is_fair = self._accept_word("fair")
        self._expect_word("algorithm")
        heading = self.span_from(first)
        head = self.name()
        self._has_braces = self.accept("{")
        variables = self._variables()
        defined, defined_text = self._define()
        macros = self._all(("macro",), self._macro)
        procedures = self._all(("procedure",), self._procedure)
        if self.token.text == "fair" and self.peek().text in ("{", "begin"):
            is_fair = self._accept_word("fair")
        processes = self._all(("process", "fair"), self._process)
        if not processes:
            processes = (Routine(head._replace(name=""), self._body()),)
        if self._has_braces:
            self.accept(";")
            self.expect("}", first)
        else:
            self._end("algorithm", first)
        return Algorithm(
            head=head,
            heading=heading,
            ending=self.span_of(self.peek(-1)),
            is_fair=is_fair,
            variables=variables,
            defined=defined,
            defined_text=defined_text,
            macros=macros,
            procedures=procedures,
            processes=processes,
            warnings=tuple(self.warnings),
        )

    def _accept_word(self, *words: str) -> bool:
        if self.token.text not in words:
            return False
        self.take()
        return True

    def _expect_word(self, word: str) -> None:
        if not self._accept_word(word):
            raise self.unexpected(f"`{word}`")

    def _end(self, word: str, opener: Token) -> None:
        """Pass `end word`, unless the syntax has braces."""
        if not self._has_braces and not (self._accept_word("end") and self._accept_word(word)):
            raise self.unexpected(f"`end {word}` for the `{word}` of line {opener.line}")

    def _new_name(self) -> tree.Declared:
        if self.token.text in _RESERVED:
            raise self.unexpected("a name", f"`{self.token.text}` is a keyword of PlusCal")
        return self.name()

    def _all(self, keywords: tuple[str, ...], section: Callable[[], T]) -> tuple[T, ...]:
        found = []
        while self.token.text in keywords:
            found.append(section())
            self.accept(";")
        return tuple(found)

    def _in_parentheses(self, item: Callable[[], T]) -> tuple[T, ...]:
        opener = self.expect("(")
        items = () if self.token.kind == ")" else self.listed(item)
        self.expect(")", opener)
        return items

    def _variables(self, may_choose: bool = True) -> tuple[Variable, ...]:
        if not self._accept_word("variable", "variables"):
            return ()
        variables = [self._variable(may_choose)]
        while self.accept(",") or self.accept(";"):
            if self.token.kind != NAME or self.token.text in _SECTIONS:
                break
            variables.append(self._variable(may_choose))
        if self.token.kind == NAME and self.token.text not in _RESERVED.union(_SECTIONS):
            raise self.unexpected("`,` or `;` after the declaration")
        return tuple(variables)

    def _variable(self, may_choose: bool = False) -> Variable:
        first = self.token
        head = self._new_name()
        is_choice = self.token.kind == r"\in"
        if is_choice and not may_choose:
            advice = "give it a value with `=`, and choose in the body with `with`"
            raise self.mistake("a variable of a procedure cannot begin with a choice", advice)
        if self.token.kind == _SEPARATORS[":="]:
            raise self.unexpected("`=`", "a declaration has `=`, and an assignment has `:=`")
        initial = self.expression() if self.accept("=") or self.accept(r"\in") else None
        return Variable(head, initial, is_choice, self.span_from(first))

    def _define(self) -> tuple[tuple[tree.Unit, ...], str]:
        opener = self.token
        if not self._accept_word("define"):
            return (), ""
        if self._has_braces:
            self.expect("{")
        first = self.token
        units = []
        while self.token.text not in ("}", "end", ";") and self.token.kind != END:
            if (unit := self.unit()) is not None:
                units.append(unit)
        text = "" if self.token is first else self._text_from(first)
        self.accept(";")
        if self._has_braces:
            self.expect("}", opener)
        self._end("define", opener)
        self.accept(";")
        return tuple(units), text

    def _text_from(self, first: Token) -> str:
        """The text up to the last token that was passed, in which bullets stay aligned."""
        span = self.span_from(first)
        lines = replace(span, column=1).cut_from(self._text.split("\n"))
        before = lines[0][: span.column - 1]
        lines[0] = " " * len(before.expandtabs()) + lines[0][span.column - 1 :]
        return textwrap.dedent("\n".join(line.expandtabs().rstrip() for line in lines))

    def _macro(self) -> Macro:
        opener = self.take()
        head = self._new_name()
        parameters = self._in_parentheses(self._new_name)
        body = self._body()
        self._end("macro", opener)
        return Macro(head, parameters, body)

    def _procedure(self) -> Routine:
        opener = self.take()
        head = self._new_name()
        parameters = self._in_parentheses(self._variable)
        variables = self._variables(may_choose=False)
        body = self._body()
        self._end("procedure", opener)
        return Routine(head, body, variables, parameters)

    def _process(self) -> Routine:
        opener = self.token
        fairness = ""
        if self._accept_word("fair"):
            fairness = "SF_" if self.accept("+") else "WF_"
        self._expect_word("process")
        is_parenthesized = self.accept("(")
        head, is_set, identity = self._binding()
        if is_parenthesized:
            self.expect(")", opener)
        variables = self._variables()
        body = self._body()
        self._end("process", opener)
        return Routine(head, body, variables, identity=identity, is_set=is_set, fairness=fairness)

    def _binding(self) -> tuple[tree.Declared, bool, tree.Expression]:
        head = self._new_name()
        if self.token.kind not in ("=", r"\in"):
            raise self.unexpected(r"`=` or `\in`")
        return head, self.take().kind != "=", self.expression()

    def _body(self) -> Block:
        if not self._has_braces:
            self._expect_word("begin")
        elif self.token.kind != "{":
            raise self.unexpected("`{`")
        return self._block()

    def _block(self) -> Block:
        """The statements that a keyword governs."""
        self.descend()
        block = self._labelled() if self._has_braces else self._sequence()
        self.depth -= 1
        return block

    def _sequence(self) -> Block:
        statements: list[Statement] = []
        while True:
            statements += self._labelled()
            is_separated = self.accept(";") or bool(statements[-1].blocks) or self._after_brace()
            if self.token.text in _CLOSERS or self.token.kind == END:
                return tuple(statements)
            if not is_separated:
                raise self.unexpected("`;` after the statement")

    def _after_brace(self) -> bool:
        return self._has_braces and self.peek(-1).kind == "}" and self.token.kind in (NAME, "{")

    def _labelled(self) -> Block:
        """A statement with its label. Braces make one of several."""
        if self.token.kind != NAME or self.peek().kind != ":":
            return self._unlabelled()
        first = self.token
        name = self._new_name().name
        self.take()
        modifier = self.take().kind if self.token.kind in ("+", "-") else ""
        label = Label(name, self.span_from(first), modifier)
        statement, *others = self._unlabelled()
        if statement.label is not None:
            message = f"this statement already has the label `{name}`"
            raise error(Code.SYNTAX, message, statement.label.span)
        return replace(statement, label=label), *others

    def _unlabelled(self) -> Block:
        opener = self.token
        if not (self._has_braces and self.accept("{")):
            return (self._statement(),)
        self.descend()
        block = self._sequence()
        self.depth -= 1
        self.expect("}", opener)
        return block

    def _statement(self) -> Statement:
        first = self.token
        if compound := _COMPOUNDS.get(first.text):
            return compound(self, self.take())
        if self._accept_word(*_WITH_EXPRESSION):
            value = self.expression()
            return Statement(_WITH_EXPRESSION[first.text], self.span_from(first), (value,))
        if self._accept_word(*_WITHOUT_EXPRESSION):
            return Statement(_WITHOUT_EXPRESSION[first.text], self.span_from(first))
        if self._accept_word("goto"):
            name = self.string() if self.token.kind == STRING else self._new_name().name
            return Statement(Verb.GOTO, self.span_from(first), name=name)
        if self._accept_word("call"):
            return self._call(Verb.CALL, first)
        if first.kind != NAME or first.text in _RESERVED:
            advice = "write `skip` to do nothing" if first.text in _CLOSERS else ""
            raise self.unexpected("a statement", advice)
        return self._call(Verb.MACRO, first) if self.peek().kind == "(" else self._assignment()

    def _call(self, verb: Verb, first: Token) -> Statement:
        name = self._new_name().name
        arguments = self._in_parentheses(self.expression)
        return Statement(verb, self.span_from(first), arguments, name=name)

    def _assignment(self) -> Statement:
        first = self.token
        expressions: list[tree.Expression] = []
        while not expressions or self.accept(_SEPARATORS["||"]):
            expressions.append(self._target())
            if not self.accept(_SEPARATORS[":="]):
                raise self.unexpected("`:=`")
            expressions.append(self.expression())
        return Statement(Verb.ASSIGN, self.span_from(first), tuple(expressions))

    def _target(self) -> tree.Expression:
        first = self.token
        head = self._new_name()
        target: tree.Expression = tree.Use(head.name, (), head.span)
        while self.token.kind in ("[", "."):
            target = tree.Construct("apply", (target, self._index()), self.span_from(first))
        return target

    def _condition(self, closer: str) -> tree.Expression:
        if self._has_braces:
            return self._parenthesized()
        condition = self.expression()
        self._expect_word(closer)
        return condition

    def _continues_with(self, word: str) -> bool:
        """Pass a word that continues a statement, perhaps after a semicolon."""
        if self.token.kind == ";" and self.peek().text == word:
            self.take()
        return self._accept_word(word)

    def if_statement(self, first: Token) -> Statement:
        condition = self._condition("then")
        block = self._block()
        if not self._has_braces and self.token.text == "elsif":
            self.descend()
            other: Block = (self.if_statement(self.take()),)
            self.depth -= 1
        else:
            other = self._block() if self._continues_with("else") else ()
            self._end("if", first)
        return Statement(Verb.IF, self.span_from(first), (condition,), (block, other))

    def while_statement(self, first: Token) -> Statement:
        start = self.position
        condition = self._condition("do")
        words = "".join(token.text for token in self.tokens[start : self.position])
        verb = Verb.LOOP if words in ("(TRUE)", "TRUEdo") else Verb.WHILE
        block = self._block()
        self._end("while", first)
        return Statement(verb, self.span_from(first), (condition,), (block,))

    def either_statement(self, first: Token) -> Statement:
        blocks = [self._block()]
        while self._continues_with("or"):
            blocks.append(self._block())
        self._end("either", first)
        return Statement(Verb.EITHER, self.span_from(first), blocks=tuple(blocks))

    def with_statement(self, first: Token) -> Statement:
        is_parenthesized = self.accept("(")
        bindings = [self._binding()]
        while (self.accept(",") or self.accept(";")) and self.token.text not in (")", "do"):
            self.descend()
            bindings.append(self._binding())
        if is_parenthesized or self._has_braces:
            self.expect(")", first)
        if not self._has_braces:
            self._expect_word("do")
        block = self._block()
        self.depth -= len(bindings) - 1
        self._end("with", first)
        for head, is_choice, value in reversed(bindings):
            verb = Verb.WITH_ANY if is_choice else Verb.WITH_VALUE
            block = (Statement(verb, self.span_from(first), (value,), (block,), head.name),)
        return block[0]


_COMPOUNDS = {
    "if": _AlgorithmParser.if_statement,
    "while": _AlgorithmParser.while_statement,
    "either": _AlgorithmParser.either_statement,
    "with": _AlgorithmParser.with_statement,
}
