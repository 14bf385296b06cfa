---- MODULE SequencesExtTheorems ----
\* Proofs are skipped, so the theorems of this module are left out. Its definitions describe
\* recursion over all sequences: a spec may mention them, but no search can evaluate them.
EXTENDS SequencesExt, WellFoundedInduction

LOCAL ReadsOnly(Precedes(_, _), items, Step(_, _)) ==
    \A whole \in Seq(items) : \A left, right :
        \/ Step(left, whole) = Step(right, whole)
        \/ \E part \in Seq(items) : Precedes(part, whole) /\ left[part] # right[part]

StrictPrefixesDetermineDef(items, Step(_, _)) == ReadsOnly(IsStrictPrefix, items, Step)
StrictSuffixesDetermineDef(items, Step(_, _)) == ReadsOnly(IsStrictSuffix, items, Step)

LOCAL Unfolded(Shorter(_), known, items, base, Step(_, _)) ==
    [whole \in Seq(items) |-> IF Len(whole) > 0 THEN Step(known[Shorter(whole)], whole) ELSE base]

TailInductiveDefConclusion(solution, items, base, Step(_, _)) ==
    solution = Unfolded(LAMBDA whole : Tail(whole), solution, items, base, Step)
FrontInductiveDefConclusion(solution, items, base, Step(_, _)) ==
    solution = Unfolded(Front, solution, items, base, Step)

TailInductiveDefHypothesis(solution, items, base, Step(_, _)) ==
    solution = CHOOSE candidate : TailInductiveDefConclusion(candidate, items, base, Step)
FrontInductiveDefHypothesis(solution, items, base, Step(_, _)) ==
    solution = CHOOSE candidate : FrontInductiveDefConclusion(candidate, items, base, Step)
====
