---- MODULE Apalache ----
\* The operators of the symbolic checker Apalache. Its hints change no value.
LOCAL INSTANCE Integers
LOCAL INSTANCE QuorateLoops
CONSTANT Gen(_)

target := value == target = value
Skolem(formula) == formula
Expand(items) == items
ConstCardinality(formula) == formula
Guess(items) == CHOOSE item \in items : TRUE
MkSeq(length, Item(_)) == [at \in 1..length |-> Item(at)]
FunAsSeq(map, length, capacity) == [at \in (1..length) \cap (1..capacity) |-> map[at]]
SetAsFun(pairs) ==
    [key \in {pair[1] : pair \in pairs} |-> (CHOOSE pair \in pairs : pair[1] = key)[2]]
ApaFoldSet(Step(_, _), start, items) == FoldLeft(Step, start, SetToSeq(items))
ApaFoldSeqLeft(Step(_, _), start, items) == FoldLeft(Step, start, items)
Repeat(Step(_, _), times, start) == ApaFoldSet(Step, start, 1..times)
====
