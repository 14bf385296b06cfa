"""Generates small specs whose variables have rich shapes: `spec(seed).write(folder)`.

Actions on data use up `fuel`, which keeps the states few. Each node also has a `pc` that can cycle.
A spec can fail in at most one way, so its verdict does not depend on the order of a search.
"""

from quorate.tests.language.tlaplus.generated.grammar import (
    CONSTANTS,
    Grammar,
    Source,
    lines_of,
    module_text,
    parsed_type,
)

FEATURES = (
    "count",
    "invariant",
    "progress",
    "symmetry",
    "deadlock",
    "constraint",
    "view",
    "progress",
    "step",
    "error",
    "action constraint",
    "symmetry and view",
    "progress",
)
SHAPES = (
    "set msg A",
    "bag msg A",
    "seq msg A",
    "fun opt A",
    "fun seq rec A int",
    "fun set A",
    "map node A",
    "map int seq A",
    "map A B",
    "set seq A",
    "seq set A",
    "opt A",
    "rec A B",
    "A",
)
UPDATES = {
    "set": (r"VAR \cup {`A`}", r"{$x \in VAR : `bool; x A`} \cup `set A`"),
    "seq": ("Append(VAR, `A`)", r"IF Len(VAR) > 1 THEN Tail(VAR) ELSE <<`A`>> \o VAR"),
    "bag": ("VAR (+) SetToBag({`A`})", "(VAR (+) `bag A`) (-) `bag A`"),
    "fun": ("[VAR EXCEPT ![self] = LET $x == @ IN `A; x A`]",),
    "map": ("`A` :> `B` @@ VAR", r"[$x \in DOMAIN VAR \ {`A`} |-> VAR[$x]] @@ `map A B`"),
    "rec": ("[VAR EXCEPT !.val = LET $x == @ IN `A; x A`]",),
}
ASSIGNMENTS = (
    r"VAR' = `A`",
    r"VAR' \in {`A`, `A`}",
    r"IF `bool` THEN VAR' = `A` ELSE UNCHANGED VAR",
    r"VAR' = `A` \/ (`bool` /\ VAR' = `A`)",
    r"LET $Set($v, $e) == $v' = $e IN $Set(VAR, `A`)",
    r"VAR' = `A` /\ VAR' # VAR",
)
PROGRESS = ("<>{0}", "[]<>{0}", "<>[]{0}", "{0} ~> {1}", "[]({0} => <>{1})")
FAIRNESS = (
    "{}_vars(Next)",
    r"\A self \in Node : {}_vars(Move0(self))",
    r"\A self \in Node : {}_pc(Move1(self))",
    r"\A self \in Node : {}_(pc[self])(Move1(self) \/ Move2(self))",
    r"{}_vars(\E self \in Node : Move2(self))",
    r"\A self \in Node : {}_fuel(Act0(self) /\ pc[self] # 1)",
    r"{}_fuel(Next)",
)
# If a hidden variable has a node, TLC may count several permutations of one view.
HIDDEN = {"view": "<<self, fuel>>", "symmetry and view": "<<pc[self], fuel>>"}
SELF = {"self": ("node",)}


class _Writer:
    def __init__(self, seed, feature, tags, depth):
        self.grammar = Grammar(seed, tags)
        self.random = self.grammar.random
        self.feature = feature
        self.depth = depth
        self.data = {name: self.shape() for name in ("u", "v", "w")}
        self.scope = self.data | SELF | {"fuel": ("int",)}

    def shape(self):
        variables = {name: self.grammar.type(self.random.randrange(2)) for name in "AB"}
        return parsed_type(self.random.choice(SHAPES), variables)

    def condition(self, scope):
        """A condition that reads some data, if a few draws give one."""
        for _ in range(10):
            text = self.grammar.expression(("bool",), scope, self.depth + 1)
            if any(f"({name}" in text or f" {name})" in text for name in self.data):
                break
        return text

    def control(self):
        """A condition that changes along most runs."""
        place = self.random.randrange(3)
        return self.random.choice(
            [
                f"(pc[self] = {place})",
                f"(pc[self] # {place})",
                f"(fuel <= {place})",
                rf"(pc[self] = {place} \/ {self.condition(self.scope)})",
                f"(~ENABLED Move{place}(self))",
            ]
        )

    def assignment(self, name, scope):
        shape = self.data[name]
        if shape[0] in UPDATES and self.random.random() < 0.6:
            text = "VAR' = " + self.random.choice(UPDATES[shape[0]])
            variables = zip("AB", shape[1:], strict=False)
        else:
            text = self.random.choice(ASSIGNMENTS)
            variables = {"A": shape}
        return self.grammar.filled(text.replace("VAR", name), scope, self.depth, variables)

    def action(self, index):
        scope = dict(self.scope)
        name, shape = self.random.choice(list(self.data.items()))
        binder = ""
        if index > 0 and shape[0] in ("set", "bag", "map"):
            binder = rf"\E item \in {'' if shape[0] == 'set' else 'DOMAIN '}{name} :"
            scope["item"] = shape[1]
        conjuncts = ["fuel' = fuel - 1", f"last' = {HIDDEN.get(self.feature, 'last')}"]
        if self.feature != "constraint":
            conjuncts.insert(0, "fuel > 0")
        if index > 0:
            conjuncts.append(rf"(pc[self] = {index} \/ {self.condition(scope)})")
        changed = self.random.sample(list(self.data), self.random.randint(1, 2))
        for name in changed:
            conjuncts.append(self.assignment(name, scope))
            scope[f"({name}')"] = self.data[name]
        kept = [name for name in ("pc", *self.data) if name not in changed]
        conjuncts.append(f"UNCHANGED <<{', '.join(kept)}>>")
        return "\n    /\\ ".join([f"Act{index}(self) == {binder}", *conjuncts])

    def move(self, index):
        alone = r"(\A other \in Node \ {self} : pc[other] # 2)"
        guard = self.random.choice(["TRUE", alone, self.condition(self.scope)])
        target = (index + self.random.choice([1, 1, 1, 2])) % 3
        effect = rf"pc' = [pc EXCEPT ![self] = {target}] /\ UNCHANGED <<fuel, last, data>>"
        return rf"Move{index}(self) == pc[self] = {index} /\ {guard} /\ {effect}"

    def behaviour(self):
        yield "VARIABLES u, v, w, pc, fuel, last"
        yield "data == <<u, v, w>>"
        yield "vars == <<data, pc, fuel, last>>"
        yield r"Init == \E self \in Node :"
        yield r"    /\ pc = [other \in Node |-> 0] /\ fuel = 3 /\ last = Nil"
        for name, shape in self.data.items():
            yield rf"    /\ {name} = {self.grammar.expression(shape, SELF, 0)}"
        for index in range(3):
            yield self.action(index)
            yield self.move(index)
        calls = (f"{name}{index}(self)" for name in ("Act", "Move") for index in range(3))
        yield r"Next == \E self \in Node : " + r" \/ ".join(calls)
        yield r"Spec == Init /\ [][Next]_vars"
        if self.feature == "progress":
            for formula in self.random.sample(FAIRNESS, self.random.randint(3, 7)):
                yield rf"    /\ ({formula.format(self.random.choice(['WF', 'SF']))})"

    def statements(self):
        """The formulas for the configuration, each with its keyword."""
        each = r"\A self \in Node : "
        step = self.scope | {f"({name}')": shape for name, shape in self.data.items()}
        match self.feature:
            case "invariant":
                yield "INVARIANT", rf"{each}fuel = 3 \/ {self.condition(self.scope)}"
            case "step":
                yield "PROPERTY", f"[][{each}{self.condition(step)}]_data"
            case "progress":
                formula = self.random.choice(PROGRESS).format(self.control(), self.control())
                yield "PROPERTY", each + formula
            case "constraint":
                yield "CONSTRAINT", rf"fuel >= 0 /\ {each}fuel > 0 \/ {self.control()}"
            case "action constraint":
                yield (
                    "ACTION_CONSTRAINT",
                    rf"{each}pc'[self] < 2 /\ (fuel' > 0 \/ {self.condition(step)})",
                )
        if "symmetry" in self.feature:
            yield "SYMMETRY", "Permutations(Node)"
        if "view" in self.feature:
            yield "VIEW", "<<data, pc, fuel>>"


def spec(seed, feature=None, *, community=False, depth=1):
    """A spec with one of the `FEATURES`. `depth` is that of the operands in its actions."""
    feature = feature or FEATURES[seed % len(FEATURES)]
    tags = {"community"} if community else set()
    cfg = CONSTANTS
    if "symmetry" not in feature:
        tags.add("ordered")
    elif seed % 2:
        cfg = cfg.replace("n1}", "n1, n3}")
    if feature == "error":
        tags.add("partial")
    writer = _Writer(seed, feature, tags, depth)
    lines = list(writer.behaviour())
    cfg += "SPECIFICATION Spec\n"
    for keyword, formula in writer.statements():
        lines.append(f"The{keyword.title()} == {formula}")
        cfg += f"{keyword} The{keyword.title()}\n"
    if feature != "deadlock":
        cfg += "CHECK_DEADLOCK FALSE\n"
    name = f"Generated{seed}"
    return Source(name, module_text(name, lines, tags), cfg)


def corner_specs():
    """The specs of `corner_specs.txt`."""
    for index, line in enumerate(lines_of("corner_specs.txt")):
        relation, *statements = line.split(" :: ")
        lines = [
            f"---- MODULE Corner{index} ----",
            "EXTENDS Integers, TLC",
            "VARIABLES x, y",
            r"Turn == x' = (x + 1) % 3 /\ y' = y",
            f"Next == {relation}",
            r"Spec == x = 0 /\ y = 0 /\ [][Next]_<<x, y>> /\ WF_x(Next)",
        ]
        cfg = "SPECIFICATION Spec\n"
        for statement in statements:
            keyword, formula = statement.split(" ", 1)
            lines.append(f"The{keyword.title()} == {formula}")
            cfg += f"{keyword} The{keyword.title()}\n"
        yield Source(f"Corner{index}", "\n".join([*lines, "====\n"]), cfg)
