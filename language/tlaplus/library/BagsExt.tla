---- MODULE BagsExt ----
\* Edits and folds of bags.
LOCAL INSTANCE Integers
LOCAL INSTANCE Bags
LOCAL INSTANCE Folds
LOCAL INSTANCE QuorateLoops

BagAdd(bag, item) ==
    IF item \in DOMAIN bag THEN [bag EXCEPT ![item] = @ + 1] ELSE bag @@ (item :> 1)
BagRemoveAll(bag, item) == [kept \in (DOMAIN bag) \ {item} |-> bag[kept]]

BagRemove(bag, item) ==
    IF item \notin DOMAIN bag THEN bag
    ELSE IF bag[item] = 1 THEN BagRemoveAll(bag, item) ELSE [bag EXCEPT ![item] = @ - 1]

LOCAL Repeated(item, copies) == CASE copies > 0 -> [at \in 1..copies |-> item]

FoldBag(Step(_, _), start, bag) ==
    LET WithCopies(result, item) == FoldLeft(Step, result, Repeated(item, bag[item]))
    IN  FoldLeft(WithCopies, start, SetToSeq(DOMAIN bag))

\* As in TLC, Pick is ignored, and the copies of each element are folded from the start.
MapThenFoldBag(Step(_, _), start, Map(_), Pick(_), bag) ==
    LET Folded(item) == FoldLeft(Step, start, Repeated(Map(item), bag[item]))
    IN  MapThenFoldSet(Step, start, Folded, LAMBDA items : SetToSeq(items)[1], DOMAIN bag)

SumBag(bag) == FoldBag(LAMBDA sum, item : sum + item, 0, bag)
ProductBag(bag) == FoldBag(LAMBDA product, item : product * item, 1, bag)
====
