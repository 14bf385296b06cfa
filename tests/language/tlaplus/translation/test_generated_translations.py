"""The IR of generated expressions and specs means what the evaluator says."""

from quorate.tests.language.tlaplus.generated.grammar import (
    CONSTANTS,
    CONSTRUCTORS,
    SCALARS,
    Grammar,
    Source,
    all_rules,
    module_text,
)

TAGS = frozenset({"ordered", "large", "community"})
RULES = [
    rule for rule in all_rules() if "`" in rule.text and rule.tags <= TAGS | {"leaf", "partial"}
]
MOST_VARIABLES = 3


class VaryingGrammar(Grammar):
    """Makes operands variables with several values, so that no constant is folded away."""

    def __init__(self, seed):
        super().__init__(seed, TAGS)
        self.constants = Grammar(seed, TAGS)
        self.variables = {}

    def expression(self, wanted, scope, depth):
        is_storable = wanted[0] in (*SCALARS, *CONSTRUCTORS)
        if scope or depth > 0 or len(self.variables) == MOST_VARIABLES or not is_storable:
            return super().expression(wanted, scope, depth)
        name = f"operand{len(self.variables)}"
        self.variables[name] = [self.constants.expression(wanted, {}, 0) for _ in range(3)]
        return name


def module_with(rule, seed):
    """A spec that stores the value of one expression."""
    grammar = VaryingGrammar(f"{seed} {rule.text}")
    text = grammar.filled(rule.text, {}, 1 + seed % 2)
    names = list(grammar.variables)
    starts = [r" \/ ".join(f"{name} = {v}" for v in grammar.variables[name]) for name in names]
    lines = [
        f"VARIABLES {', '.join(['result', *names])}",
        "Init == result = Nil" + "".join(rf" /\ ({start})" for start in starts),
        rf"Next == result' = {text} /\ UNCHANGED <<{', '.join(names)}>>",
    ]
    return Source(
        "Operator", module_text("Operator", lines, TAGS), CONSTANTS + "INIT Init NEXT Next"
    )
