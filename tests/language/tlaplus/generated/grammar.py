"""Generates TLA+ expressions of a given type from the rules in `rules.txt`."""

import random
import re
from functools import cache
from pathlib import Path
from typing import NamedTuple

SCALARS = ("int", "bool", "str", "node")
CONSTRUCTORS = {
    **dict.fromkeys(("set", "seq", "opt", "msg", "fun", "bag"), 1),
    **dict.fromkeys(("pair", "rec", "map"), 2),
}
TYPE_VARIABLES = ("A", "B")

STANDARD = "Integers, Sequences, FiniteSets, Bags, TLC"
COMMUNITY = "SequencesExt, BagsExt, Graphs, Bitwise, Combinatorics, DyadicRationals"
PRELUDE = r"""
CONSTANTS Node, n1, n2, Nil
Words == <<"red", "green", "blue", "put", "ping", "ack", "val", "kind", "term", "from", "aux">>
RECURSIVE Total(_), Listed(_), Backwards(_)
Total(S) == IF S = {} THEN 0 ELSE LET x == CHOOSE x \in S : TRUE IN x + Total(S \ {x})
Listed(S) == IF S = {} THEN <<>> ELSE LET x == CHOOSE x \in S : TRUE IN <<x>> \o Listed(S \ {x})
Backwards(s) == IF Len(s) = 0 THEN <<>> ELSE Append(Backwards(Tail(s)), Head(s))
"""
CONSTANTS = "CONSTANTS Node = {n2, n1} Nil = Nil n1 = n1 n2 = n2\n"


class Source(NamedTuple):
    """A module and its configuration."""

    name: str
    text: str
    cfg: str

    def write(self, folder):
        """Write both files, and return the module's."""
        path = Path(folder) / f"{self.name}.tla"
        path.write_text(self.text, encoding="utf-8")
        path.with_suffix(".cfg").write_text(self.cfg, encoding="utf-8")
        return path


def lines_of(name):
    """The lines of a file in this folder, without comments and empty ones."""
    lines = Path(__file__).with_name(name).read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def module_text(name, lines, tags):
    """A module with the definitions that the rules of some tags need."""
    extended = f"{STANDARD}, {COMMUNITY}" if "community" in tags else STANDARD
    return "\n".join([f"---- MODULE {name} ----", f"EXTENDS {extended}", PRELUDE, *lines, "====\n"])


def parsed_type(text, variables=None):
    """A type as nested tuples. `variables` gives the types that A and B stand for."""
    words = iter(text.split())

    def take():
        word = next(words)
        if variables and word in variables:
            return variables[word]
        return (word, *(take() for _ in range(CONSTRUCTORS.get(word, 0))))

    return take()


class Rule(NamedTuple):
    result: tuple
    text: str
    tags: frozenset


@cache
def all_rules():
    rules = []
    for line in lines_of("rules.txt"):
        if line.startswith("["):
            tags = frozenset(line.strip("[]").split())
        else:
            result, text = line.split(" :: ")
            before, _, rest = text.partition("(|")
            choices, _, after = rest.partition("|)")
            texts = (before + choice + after for choice in choices.split("|"))
            rules += [Rule(parsed_type(result), text, tags) for text in texts]
    return rules


def matches(pattern, wanted, variables):
    """True if a type fits a pattern, whose `variables` it then gives a value."""
    if pattern[0] in TYPE_VARIABLES:
        return variables.setdefault(pattern[0], wanted) == wanted
    parts = zip(pattern[1:], wanted[1:], strict=True)
    return pattern[0] == wanted[0] and all(matches(*part, variables) for part in parts)


@cache
def rules_for(wanted, tags, is_leaf):
    # TLC orders strings that a spec builds by the time of their making, so no set holds them.
    is_ordinary = wanted[0] in (*SCALARS, *CONSTRUCTORS)
    return [
        rule
        for rule in all_rules()
        if rule.tags <= tags
        and ("leaf" in rule.tags or not is_leaf)
        and (is_ordinary or rule.result[0] == wanted[0])
        and matches(rule.result, wanted, {})
    ]


def parts_of(whole):
    yield whole
    for part in whole[1:]:
        yield from parts_of(part)


class Grammar:
    """Draws expressions. A scope maps the texts that may be used to their types."""

    def __init__(self, seed, tags):
        self.random = random.Random(seed)
        self.tags = frozenset({*tags, "leaf"})
        self._names = 0

    def type(self, depth):
        if depth == 0 or self.random.random() < 0.2:
            return (self.random.choice(SCALARS),)
        constructor = self.random.choice(list(CONSTRUCTORS))
        return (constructor, *(self.type(depth - 1) for _ in range(CONSTRUCTORS[constructor])))

    def expression(self, wanted, scope, depth):
        names = [name for name, known in scope.items() if known == wanted]
        rules = rules_for(wanted, self.tags, depth <= 0)
        if names and (not rules or self.random.random() < (0.75 if depth <= 0 else 0.35)):
            return self.random.choice(names)
        weights = [1 if rule.result[0] in TYPE_VARIABLES else 3 for rule in rules]
        (rule,) = self.random.choices(rules, weights)
        variables = {}
        matches(rule.result, wanted, variables)
        return self.filled(rule.text, scope, depth - 1, variables)

    def filled(self, text, scope, depth, variables=()):
        """The text of a rule, with expressions in its holes."""
        nearby = [part for known in scope.values() for part in parts_of(known)]
        drawn = {name: self.random.choice([self.type(1), *nearby]) for name in TYPE_VARIABLES}
        variables = drawn | dict(variables)
        self._names += 1
        suffix = f"_{self._names}"

        def hole(match):
            wanted, *bindings = match[1].split("; ")
            inner = dict(scope)
            for binding in bindings:
                name, known = binding.split(" ", 1)
                inner[name + suffix] = parsed_type(known, variables)
            return self.expression(parsed_type(wanted, variables), inner, depth)

        text = re.sub(r"`(.*?)`", hole, re.sub(r"\$(\w+)", rf"\1{suffix}", text))
        return text if re.fullmatch(r'[\w"]+', text) else f"({text})"
