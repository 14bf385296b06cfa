---- MODULE Functions ----
\* Restrictions, inverses and folds of functions.
EXTENDS Integers, Folds
LOCAL INSTANCE FiniteSets
LOCAL INSTANCE QuorateLoops

Range(map) == {map[key] : key \in DOMAIN map}
Restrict(map, keys) == [key \in keys |-> map[key]]
RestrictDomain(map, Keep(_)) == Restrict(map, {key \in DOMAIN map : Keep(key)})
RestrictValues(map, Keep(_)) == RestrictDomain(map, LAMBDA key : Keep(map[key]))
IsRestriction(part, map) == \A key \in DOMAIN part : key \in DOMAIN map /\ part[key] = map[key]
Pointwise(left, right, Combine(_, _)) == [key \in DOMAIN left |-> Combine(left[key], right[key])]

Inverse(map, keys, values) ==
    LET reached == Range(map)
    IN  [value \in values |-> CHOOSE key \in keys : value \notin reached \/ map[key] = value]

AntiFunction(map) == [value \in Range(map) |-> CHOOSE key \in DOMAIN map : map[key] = value]

IsInjective(map) == Cardinality(Range(map)) = Cardinality(DOMAIN map)
Injection(keys, values) == {map \in [keys -> values] : IsInjective(map)}
Surjection(keys, values) == {map \in [keys -> values] : Range(map) = values}
Bijection(keys, values) == {map \in Surjection(keys, values) : IsInjective(map)}
ExistsInjection(keys, values) == Cardinality(keys) <= Cardinality(values)
ExistsSurjection(keys, values) == IF values = {} THEN keys = {} ELSE ExistsInjection(values, keys)
ExistsBijection(keys, values) == Cardinality(keys) = Cardinality(values)

FoldFunctionOnSet(Step(_, _), start, map, keys) ==
    FoldLeft(LAMBDA result, key : Step(map[key], result), start, SetToSeq(keys))

FoldFunction(Step(_, _), start, map) == FoldFunctionOnSet(Step, start, map, DOMAIN map)
SumFunctionOnSet(map, keys) == FoldLeft(LAMBDA sum, key : sum + map[key], 0, SetToSeq(keys))
SumFunction(map) == SumFunctionOnSet(map, DOMAIN map)
====
