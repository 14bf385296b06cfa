"""Generates specs in which one value can have many shapes, and collections are often sparse.

A capital letter between backticks is a hole: for an Integer, a Boolean, a Set of integers, a
Function on integers, a seQuence, a Record, a set of functions (T) or a Map from functions.
"""

import random
import re

from quorate.tests.language.tlaplus.generated.grammar import CONSTANTS, Source, module_text

LEAVES = {
    "I": "0 | 1 | 1 | 1 | 2 | 2 | 2 | 3 | 3 | -2 | 40 | -90 | 700",
    "B": "TRUE | FALSE",
    "S": "{} | {`I`} | {`I`, `I`} | {`I`, `I`, `I`} | 1..2 | 0..2",
    "Q": r"<<>> | <<`I`>> | <<`I`, `I`>> | <<`I`, `I`, `I`>> | [$k \in 1..9 |-> $k % 2]",
    "F": r"`Q` | `Q` | `I` :> `I` | `I` :> `I` @@ `I` :> `I` | [$k \in `S` |-> `I`]",
    "R": "<<>> | [val |-> `I`] | [aux |-> `I`] | [val |-> `I`, aux |-> `I`] | [term |-> `I`]",
    "T": "{} | {`F`} | {`F`, `F`} | {`Q`, `Q`, `F`} | {`Q`, `Q`}",
    "M": "<<>> | `F` :> `S` | `Q` :> `S` @@ `F` :> `S`",
}
OPERATORS = {
    "I": r"""`I` + `I` | `I` - `I` | `I` % 3 | `I` \div 2 | Len(`Q`) | Cardinality(`S`)
        | Cardinality(`T`) | At(`F`, `I`, `I`) | At(`R`, Word(`I`), `I`) | Least(`S`, `I`)
        | FoldLeft(LAMBDA $a, $i : (2 * $a + `I`) % 7, 1, `Q!`) | Cardinality(DOMAIN `M`)""",
    "B": r"""`F` = `F` | `Q` = `F` | `R` = `R` | `S` = `S` | `T` = `T` | `M` = `M` | `I` < `I`
        | `I` \in `S` | `F` \in `T` | `S` \subseteq `S` | `T` \subseteq `T` | `F` \in Seq(`S`)
        | `F` \in [`S` -> Nat] | `R` \in [val : `S`] \cup [{"aux"} -> Int] | `F` \in `S` \X Int
        | \E $i \in `S!` : `B` | \A $f \in `T!` : `B` | `B` /\ ~`B` | `B` \/ `B`""",
    "S": r"""`S` \cup `S` | `S` \ `S` | `S` \cap `S` | DOMAIN `F` | {`I` : $i \in `S!`}
        | {$i \in `S!` : `B`} | (`I` % 3)..(`I` % 4) | UNION {`S` : $f \in `T!`}
        | At(`M`, `F`, `S`) | Nat \cap `S` | Least({`S`, `S`}, {}) | Range(`F`)""",
    "Q": r"""Append(`Q`, `I`) | `Q` \o `Q` | Tail(Append(`Q`, `I`)) | SetToSeq(`S`)
        | [`Q` EXCEPT ![`I`] = @ + `I`] | [$i \in 1..(`I!` % 3) |-> `I`] | `Q` @@ `Q`
        | SelectSeq(`Q!`, LAMBDA $i : `B`) | LET $g == `F` IN IF $g \in Seq(Int) THEN $g ELSE `Q`
        | FoldLeft(LAMBDA $a, $i : <<$a[2] + `I`, $a[1]>>, <<0, 1>>, `Q!`)""",
    "F": r"""`F` @@ `F` | `I` :> `I` @@ `F` | `F` @@ `I` :> `I` | [$i \in `S!` |-> `I`] | `Q`
        | [`F` EXCEPT ![`I`] = `I`, ![`I`] = @ + 1] | Without(`F`, `I`) | Least(`T`, `F`)""",
    "R": r"""`R` @@ `R` | Word(`I`) :> `I` @@ `R` | [`R` EXCEPT ![Word(`I`)] = `I`]
        | [`R` EXCEPT !.val = @ + 1] | Without(`R`, Word(`I`)) | Least({`R`, `R`}, <<>>)
        | [$k \in {"val", "aux"} |-> `I`]""",
    "T": r"""`T` \cup `T` | `T` \cup {`F`} | `T` \ {`F`} | `T` \ `T` | `T` \cap `T` | DOMAIN `M`
        | {`F` : $f \in `T!`} | {$f \in `T!` : `B`} | {`I`} \X `S` | [{`I`, 1} -> {`I`, 2}]""",
    "M": r"""`F` :> `S` @@ `M` | `M` @@ `M` | [`M` EXCEPT ![`F`] = @ \cup `S`]
        | [$f \in `T!` |-> `S`] | Without(`M`, `F`)""",
}
DEFINITIONS = r"""
At(f, k, other) == IF k \in DOMAIN f THEN f[k] ELSE other
Least(S, other) == IF S = {} THEN other ELSE CHOOSE e \in S : TRUE
Without(f, k) == [e \in DOMAIN f \ {k} |-> f[e]]
Word(i) == <<"val", "aux", "term">>[1 + (i % 3)]
VARIABLES x, y, z, fuel
"""


def expression(chance, kind, scope, depth):
    """`$i` is an integer and `$f` a function in the holes of their rule, but for those with `!`."""
    names = [name for name in scope if scope[name] == kind or scope[name] + kind == "QF"]
    if names and chance.random() < (0.8 if depth <= 0 else 0.2):
        return chance.choice(names)
    rules = re.split(r"\s+\| ", LEAVES[kind] if depth <= 0 else OPERATORS[kind])
    if depth > 0:
        rules += [f"IF `B` THEN `{kind}` ELSE `{kind}`"] * 2
        rules += [rf"LET $f == `F!` $s == `S!` $t == `T!` IN `{kind}+`"]
    text = chance.choice(rules)
    suffix = chance.randrange(10**6)
    bound = {f"{name}{suffix}": name.upper() for name in re.findall(r"\$([ifst])", text)}

    def hole(match):
        inner = scope if match[2] == "!" else scope | bound
        return expression(chance, match[1], inner, depth if match[2] == "+" else depth - 1)

    return "(" + re.sub(r"`(\w)(.?)`", hole, re.sub(r"\$(\w)", rf"\g<1>{suffix}", text)) + ")"


def spec(seed):
    """A spec of two steps, each of which changes three variables."""
    chance = random.Random(seed)
    scope = {"x": chance.choice("FFQRTM"), "y": chance.choice("FQSSTB"), "z": "I"}
    starts = ["fuel = 2"]
    steps = ["fuel > 0", "fuel' = fuel - 1"]
    for name, kind in scope.items():
        values = [expression(chance, kind, {}, 0) for _ in range(chance.randint(1, 3))]
        starts.append(rf"{name} \in {{{', '.join(values)}}}")
        steps.append(f"{name}' = {expression(chance, kind, scope, chance.randint(1, 2))}")
    lines = [
        DEFINITIONS,
        "\n  /\\ ".join(["Init ==", *starts]),
        "\n  /\\ ".join(["Next ==", *steps]),
    ]
    name = f"Encodings{seed}"
    cfg = CONSTANTS + "INIT Init NEXT Next CHECK_DEADLOCK FALSE"
    return Source(name, module_text(name, lines, {"community"}), cfg)
