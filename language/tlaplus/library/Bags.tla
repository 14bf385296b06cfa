---- MODULE Bags ----
\* Multisets, as functions from their elements to positive counts.
EXTENDS TLC
LOCAL INSTANCE Naturals
LOCAL INSTANCE QuorateLoops

EmptyBag == [item \in {} |-> 1]
SetToBag(items) == [item \in items |-> 1]
BagToSet(bag) == DOMAIN bag
IsABag(bag) == \A item \in DOMAIN bag : bag[item] \in Nat /\ bag[item] > 0
CopiesIn(item, bag) == IF item \in DOMAIN bag THEN bag[item] ELSE 0
BagIn(item, bag) == CopiesIn(item, bag) > 0

left (+) right ==
    [item \in (DOMAIN left) \cup (DOMAIN right) |-> CopiesIn(item, left) + CopiesIn(item, right)]

left (-) right ==
    LET kept == {item \in DOMAIN left : left[item] > CopiesIn(item, right)}
    IN  [item \in kept |-> left[item] - CopiesIn(item, right)]

left \sqsubseteq right == \A item \in DOMAIN left : left[item] <= CopiesIn(item, right)

LOCAL CopiesOfAll(items, bag) == FoldLeft(LAMBDA sum, item : sum + bag[item], 0, SetToSeq(items))

BagCardinality(bag) == CopiesOfAll(DOMAIN bag, bag)
BagUnion(bags) == FoldLeft(LAMBDA sum, bag : sum (+) bag, EmptyBag, SetToSeq(bags))

BagOfAll(Map(_), bag) ==
    [image \in {Map(item) : item \in DOMAIN bag} |->
        CopiesOfAll({item \in DOMAIN bag : Map(item) = image}, bag)]

SubBag(bag) ==
    LET Grown(parts, item) ==
            parts \cup {(item :> copies) @@ part : part \in parts, copies \in 1..bag[item]}
    IN  FoldLeft(Grown, {EmptyBag}, SetToSeq(DOMAIN bag))
====
