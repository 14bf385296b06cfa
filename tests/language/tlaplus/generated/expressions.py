"""Generates closed expressions, and evaluates them in the form that `Batch.java` prints."""

from quorate.language.tlaplus.core.values import Function, pairs_of
from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.evaluation.evaluator import Evaluator
from quorate.language.tlaplus.modules.reading import read_module
from quorate.tests.language.tlaplus.generated.grammar import (
    CONSTANTS,
    Grammar,
    Source,
    all_rules,
    module_text,
)

ERROR = "error"


def expressions(seed, depth, *, community):
    """An expression for each rule, with operands of some depth.

    Only the outermost operator can fail, since TLA+ leaves open which operands are evaluated.
    """
    tags = {"ordered", "large", "community"} if community else {"ordered", "large"}
    grammar = Grammar(seed, tags)
    rules = [rule for rule in all_rules() if rule.tags <= grammar.tags | {"partial"}]
    return [grammar.filled(rule.text, {}, depth) for rule in rules if "`" in rule.text]


def module_of(name, texts, *, community):
    """A module that has each expression as an assumption."""
    lines = [f"ASSUME {text}" for text in texts]
    return Source(name, module_text(name, lines, {"community"} if community else ()), CONSTANTS)


def canonical(value):
    """The text of a value, which depends on no order of values."""
    if isinstance(value, frozenset):
        return "{" + ",".join(sorted(map(canonical, value))) + "}"
    if isinstance(value, tuple | Function):
        pairs = (f"{canonical(key)}:{canonical(result)}" for key, result in pairs_of(value))
        return "[" + ",".join(sorted(pairs)) + "]"
    return f'"{value}"' if isinstance(value, str) else repr(value)


def values_by_evaluator(path):
    """The value of each assumption of a module."""
    module = read_module(path)
    evaluator = Evaluator(module)
    for term in module.assumptions:
        try:
            yield canonical(evaluator.constant(term))
        except EvaluationError:
            yield ERROR
