"""Formats clauses as definitions in TLA+, which can be pasted at the end of the module."""

from __future__ import annotations

import itertools
import re
import string
from collections.abc import Iterator, Sequence

from quorate.language.tlaplus.translation.inference.notation import ShapeNotation, bare, operand
from quorate.language.tlaplus.translation.inference.shapes import Shape

from ..atoms import ClauseLiteral
from ..clauses import CandidateClause
from ..source import InferredInvariants
from .grammar import ModuleGrammar
from .scope import ModuleScope

_WIDTH = 100
_INDENT = " " * 4
_COMPARISON = re.compile(r'(?P<value>(/\\ |=> )?[\w.\[\]]+) (?P<relation>[=#]) (?P<string>"\w*")')
_LETTERS = string.ascii_lowercase.replace("l", "").replace("o", "")


def formulas_of(grammar: ModuleGrammar, clauses: Sequence[CandidateClause]) -> dict[str, list[str]]:
    """The lemmas for some clauses by their names, in pieces between which a line may end."""
    numbered = (f"Lemma{number}" for number in itertools.count(1))
    names = (name for name in numbered if name not in grammar.scope.words)
    lemmas = _merged([_ClauseWriter(grammar, clause).pieces() for clause in clauses])
    return {next(names): pieces for pieces in lemmas}


def _merged(lemmas: Sequence[list[str]]) -> Iterator[list[str]]:
    """Join the lemmas that differ only in the string that one value must not be."""
    left = list(lemmas)
    while left:
        pieces = left.pop(0)
        arrow = next((at for at, piece in enumerate(pieces) if piece.startswith("=> ")), 0)
        for place in range(len(pieces)):
            relation, joined = ("=", r"\in") if place < arrow else ("#", r"\notin")
            own = _COMPARISON.fullmatch(pieces[place])
            if own is None or own["relation"] != relation:
                continue
            strings = [(other, _string_at(other, pieces, place)) for other in left]
            if more := [text for _, text in strings if text]:
                left = [other for other, text in strings if not text]
                piece = f"{own['value']} {joined} {{{', '.join([own['string'], *more])}}}"
                pieces = [*pieces[:place], piece, *pieces[place + 1 :]]
                break
        yield pieces


def _string_at(other: list[str], pieces: list[str], place: int) -> str:
    """The string of a comparison in which alone a lemma differs from some pieces, or nothing."""
    if len(other) != len(pieces) or not (theirs := _COMPARISON.fullmatch(other[place])):
        return ""
    start = other[place].removesuffix(theirs["string"])
    is_rest_same = (pieces[:place], pieces[place + 1 :]) == (other[:place], other[place + 1 :])
    return theirs["string"] if is_rest_same and pieces[place].startswith(start) else ""


def definitions(
    scope: ModuleScope,
    shapes: Sequence[Shape],
    formulas: dict[str, list[str]],
    goals: Sequence[str],
    comment: str,
) -> InferredInvariants:
    """The lemmas with the types of their proof, and their conjunction with the goals."""
    types = scope.new_name("InferredTypes")
    inductive = scope.new_name("InferredInvariant")
    writer = ShapeNotation(scope)
    pairs = zip(scope.module.variables, shapes, strict=True)
    typed = [writer.condition(variable.name, shape) for variable, shape in pairs]
    blocks = ["\n".join(rf"\* {line}".rstrip() for line in comment.splitlines())]
    blocks += [f"{name} == INSTANCE {module}" for module, name in writer.needed.items()]
    blocks.append(_conjunction(types, typed))
    blocks += [_definition(name, pieces) for name, pieces in formulas.items()]
    blocks.append(_conjunction(inductive, [types, *goals, *formulas]))
    return InferredInvariants("\n\n".join(blocks) + "\n", tuple(formulas), {}, inductive)


def _conjunction(name: str, parts: Sequence[str]) -> str:
    return "\n".join([f"{name} ==", *(f"{_INDENT}/\\ {part}" for part in parts)])


def _definition(name: str, pieces: Sequence[str]) -> str:
    line = f"{name} == {' '.join(pieces)}"
    if len(line) <= _WIDTH:
        return line
    lines = [_INDENT + pieces[0]]
    for piece in pieces[1:]:
        if len(lines[-1]) + len(piece) >= _WIDTH:
            lines.append(_INDENT * 2 + piece)
        else:
            lines[-1] += f" {piece}"
    return "\n".join([f"{name} ==", *lines])


class _ClauseWriter:
    """Writes a clause as an implication, with its negated literals as the premises."""

    def __init__(self, grammar: ModuleGrammar, clause: CandidateClause) -> None:
        self._grammar = grammar
        self._clause = clause
        parts = (part for one in clause.literals for part in grammar.parts_of(one.pattern))
        texts = [
            *(grammar.patterns[part].text for part in parts),
            *grammar.values,
            *grammar.quorums,
        ]
        self._taken = set(re.findall(r"\w+", " ".join(texts)))

    def pieces(self) -> list[str]:
        clause = self._clause
        names = list(map(self._fresh, clause.variables))
        literals = sorted(clause.literals, key=lambda one: (one.at, one.pattern))
        premises = [one for one in literals if not one.positive]
        conclusions = [one for one in literals if one.positive]
        if not conclusions:
            has_opposite = (one for one in premises if self._grammar.patterns[one.pattern].opposite)
            conclusions = [*premises, *has_opposite][-1:]
            premises.remove(conclusions[0])
        pieces = [rf"\A {self._bounds(names, clause.variables)} :"] if names else []
        for place, premise in enumerate(premises):
            pieces.append(("/\\ " if place else "") + self._literal(premise.negated, names))
        for place, conclusion in enumerate(conclusions):
            text = self._literal(conclusion, names)
            if len(conclusions) > 1 and " /\\ " in text and not text.startswith("~"):
                text = operand(text)
            pieces.append((r"\/ " if place else "=> " if premises else "") + text)
        return pieces

    def _fresh(self, members: str) -> str:
        """A name for a variable: the first letter of its range, or one of the next."""
        first = members[0].lower() if members.isidentifier() else "i"
        start = max(0, _LETTERS.find(first))
        letters = _LETTERS[start:] + _LETTERS[:start]
        is_of_sets = members in self._grammar.quorums
        stems = letters.upper() if is_of_sets else letters
        name = next(self._grammar.scope.bound_names(stems, self._taken))
        self._taken.add(name)
        return name

    def _bounds(self, names: Sequence[str], ranges: Sequence[str]) -> str:
        groups = itertools.groupby(zip(names, ranges, strict=True), key=lambda pair: pair[1])
        return ", ".join(
            rf"{', '.join(name for name, _ in group)} \in {bare(members)}"
            for members, group in groups
        )

    def _literal(self, literal: ClauseLiteral, names: Sequence[str]) -> str:
        pattern = self._grammar.patterns[literal.pattern]
        own = [names[place] for place in literal.at]
        if not literal.positive and pattern.opposite:
            return pattern.opposite.format(*own)
        text = pattern.shown(own) if pattern.exists is None else self._existential(literal, own)
        return text if literal.positive else f"~{operand(text)}"

    def _existential(self, literal: ClauseLiteral, names: Sequence[str]) -> str:
        exists = self._grammar.patterns[literal.pattern].exists
        assert exists is not None
        witnesses = list(map(self._fresh, exists.bound))
        if exists.quorums:
            quorum = self._fresh(exists.quorums)
            head = rf"\E {quorum} \in {bare(exists.quorums)} : \A {witnesses[0]} \in {quorum} :"
        else:
            head = rf"\E {self._bounds(witnesses, exists.bound)} :"
        body = " /\\ ".join(self._literal(part, [*names, *witnesses]) for part in exists.literals)
        return f"({head} {body})"
