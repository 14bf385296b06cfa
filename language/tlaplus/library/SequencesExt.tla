---- MODULE SequencesExt ----
\* Conversions, searches, edits and folds of sequences.
EXTENDS Sequences, Naturals, FiniteSets, FiniteSetsExt, Folds, Functions, Bags, TLC, QuorateLoops

LOCAL Indices(items) == [at \in 1..Len(items) |-> at]
LOCAL Rest(items, first) == SubSeq(items, first, Len(items))

Last(items) == items[Len(items)]
Front(items) == SubSeq(items, 1, Len(items) - 1)
Cons(item, items) == <<item>> \o items
Snoc(item, items) == Append(items, item)
Reverse(items) == [at \in 1..Len(items) |-> items[(Len(items) + 1) - at]]
SeqMod(index, length) == ((index - 1) % length) + 1

\* Folds

FoldSeq(Step(_, _), start, items) == FoldFunction(Step, start, items)

FoldRight(Step(_, _), items, start) ==
    FoldLeft(LAMBDA result, item : Step(item, result), start, Reverse(items))

FoldLeftDomain(Step(_, _), start, items) == FoldLeft(Step, start, Indices(items))
FoldRightDomain(Step(_, _), items, start) == FoldRight(Step, Indices(items), start)

\* It starts with the first part, because the parts may be strings.
FlattenSeq(parts) ==
    IF Len(parts) = 0 THEN parts
    ELSE FoldLeft(LAMBDA whole, part : whole \o part, Head(parts), Tail(parts))

Zip(left, right) == [at \in 1..Min({Len(left), Len(right)}) |-> <<left[at], right[at]>>]

Interleave(left, right) ==
    CASE Len(left) = Len(right) ->
        IF Len(left) = 0 THEN << <<>>, <<>> >>
        ELSE [at \in 1..(2 * Len(left)) |->
                <<IF at % 2 = 1 THEN left[(at + 1) \div 2] ELSE right[at \div 2]>>]

\* Searches give an index in the whole sequence, or 0.

SelectInSubSeq(items, first, last, Test(_)) ==
    LET Tried(found, at) ==
            IF found = 0 /\ Test(items[at + first - 1]) THEN at + first - 1 ELSE found
    IN  FoldLeftDomain(Tried, 0, SubSeq(items, first, last))

SelectLastInSubSeq(items, first, last, Test(_)) ==
    LET Tried(found, at) == IF found = 0 /\ Test(items[last + 1 - at]) THEN last + 1 - at ELSE found
    IN  FoldLeftDomain(Tried, 0, SubSeq(items, first, last))

SelectInSeq(items, Test(_)) == SelectInSubSeq(items, 1, Len(items), Test)
SelectLastInSeq(items, Test(_)) == SelectLastInSubSeq(items, 1, Len(items), Test)
Contains(items, item) == \E at \in 1..Len(items) : items[at] = item

IsSorted(items, Before(_, _)) ==
    \A later \in 2..Len(items) : \A at \in 1..(later - 1) : Before(items[at], items[later])

\* Edits

InsertAt(items, at, item) == Append(SubSeq(items, 1, at - 1), item) \o Rest(items, at)
RemoveAt(items, at) == SubSeq(items, 1, at - 1) \o Rest(items, at + 1)
ReplaceAt(items, at, item) == [items EXCEPT ![at] = item]
Remove(items, unwanted) == SelectSeq(items, LAMBDA item : item # unwanted)
RemoveFirstMatch(items, Test(_)) == RemoveAt(items, SelectInSeq(items, Test))
RemoveFirst(items, unwanted) == RemoveFirstMatch(items, LAMBDA item : item = unwanted)

ReplaceAll(items, unwanted, wanted) ==
    [at \in 1..Len(items) |-> IF items[at] # unwanted THEN items[at] ELSE wanted]

\* Sets and bags

ToSet(items) == Range(items)
ToBag(items) == BagOfAll(LAMBDA at : items[at], SetToBag(DOMAIN items))
SetToSortSeq(items, Before(_, _)) == SortSeq(SetToSeq(items), Before)

SetToSeqs(items) ==
    LET Grown(orders, item) ==
            UNION {{InsertAt(order, at, item) : at \in 1..(Len(order) + 1)} : order \in orders}
    IN  FoldLeft(Grown, {<<>>}, SetToSeq(items))

SetToAllKPermutations(items) == UNION {SetToSeqs(part) : part \in SUBSET items}
TupleOf(items, length) == [1..length -> items]
BoundedSeq(items, longest) == UNION {TupleOf(items, length) : length \in 0..longest}
SeqOf(items, longest) == BoundedSeq(items, longest)

\* Parts

LOCAL OccursAt(at, part, whole) ==
    /\ at + Len(part) <= Len(whole) + 1
    /\ SubSeq(whole, at, at + Len(part) - 1) = part

IsPrefix(part, whole) == Len(part) <= Len(whole) /\ part = SubSeq(whole, 1, Len(part))
IsSuffix(part, whole) == Len(part) <= Len(whole) /\ part = Rest(whole, Len(whole) + 1 - Len(part))
IsStrictPrefix(part, whole) == Len(part) < Len(whole) /\ IsPrefix(part, whole)
IsStrictSuffix(part, whole) == Len(part) < Len(whole) /\ IsSuffix(part, whole)
Prefixes(whole) == {SubSeq(whole, 1, last) : last \in 0..Len(whole)}
Suffixes(whole) == {Rest(whole, first) : first \in 1..(Len(whole) + 1)}
SubSeqs(whole) == UNION {Prefixes(part) : part \in Suffixes(whole)}

AllSubSeqs(whole) ==
    FoldLeft(LAMBDA parts, item : parts \cup {Append(part, item) : part \in parts}, {<<>>}, whole)

LongestCommonPrefix(wholes) ==
    LET some == CHOOSE whole \in wholes : TRUE
        IsShared(last) == \A whole \in wholes : IsPrefix(SubSeq(some, 1, last), whole)
    IN  SubSeq(some, 1, Max({last \in 0..Len(some) : IsShared(last)}))

CommonPrefixes(wholes) == IF wholes = {} THEN {} ELSE Prefixes(LongestCommonPrefix(wholes))
IndexFirstSubSeq(part, whole) == CHOOSE at \in 1..(Len(whole) + 1) : OccursAt(at, part, whole)

ReplaceSubSeqAt(at, wanted, part, whole) ==
    SubSeq(whole, 1, at - 1) \o wanted \o Rest(whole, at + Len(part))

ReplaceFirstSubSeq(wanted, part, whole) ==
    LET places == {at \in 1..(Len(whole) + 1) : OccursAt(at, part, whole)}
    IN  IF places = {} THEN whole ELSE ReplaceSubSeqAt(Min(places), wanted, part, whole)

\* Of two occurrences that overlap, the first is replaced.
ReplaceAllSubSeqs(wanted, part, whole) ==
    LET IsFree(places, at) == Len(places) = 0 \/ Last(places) + Len(part) <= at
        Tried(places, at) ==
            IF IsFree(places, at) /\ OccursAt(at, part, whole) THEN Append(places, at) ELSE places
        Replaced(at, result) == ReplaceSubSeqAt(at, wanted, part, result)
    IN  IF part = whole THEN wanted
        ELSE FoldRight(Replaced, FoldLeftDomain(Tried, <<>>, whole), whole)
====
