---- MODULE FiniteSetsExt ----
\* Folds, extremes and selections of finite sets.
EXTENDS Integers, FiniteSets, Folds, Functions
LOCAL INSTANCE QuorateLoops

FoldSet(Step(_, _), start, items) ==
    FoldLeft(LAMBDA result, item : Step(item, result), start, SetToSeq(items))

ReduceSet(Step(_, _), items, start) == FoldSet(Step, start, items)
MapThenSumSet(Map(_), items) == FoldLeft(LAMBDA sum, item : sum + Map(item), 0, SetToSeq(items))
SumSet(items) == FoldLeft(LAMBDA sum, item : sum + item, 0, SetToSeq(items))
ProductSet(items) == FoldLeft(LAMBDA product, item : product * item, 1, SetToSeq(items))

Max(items) == CHOOSE most \in items : \A item \in items : item <= most
Min(items) == CHOOSE least \in items : \A item \in items : least <= item
Quantify(items, Test(_)) == Cardinality({item \in items : Test(item)})
FlattenSet(sets) == UNION sets
SymDiff(left, right) == (left \cup right) \ (left \cap right)

ChooseUnique(items, Test(_)) ==
    LET found == {item \in items : Test(item)} IN CHOOSE item \in found : found = {item}

\* It builds only those parts that can still reach the size, since SUBSET may be far too large.
kSubset(size, items) ==
    LET listed == SetToSeq(items)
        Grown(parts, at) ==
            {part \in parts \cup {smaller \cup {listed[at]} : smaller \in parts} :
                size - Cardinality(part) \in 0..(Cardinality(items) - at)}
    IN  IF size \in 0..Cardinality(items)
        THEN FoldLeft(Grown, {{}}, SetToSeq(DOMAIN listed))
        ELSE {}

Choices(sets) ==
    FoldSet(LAMBDA items, parts : {part \cup {item} : part \in parts, item \in items}, {{}}, sets)
====
