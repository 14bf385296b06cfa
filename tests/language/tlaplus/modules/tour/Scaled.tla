---- MODULE Scaled ----
EXTENDS Naturals
CONSTANTS Factor, Join(_, _)
ASSUME FALSE \* The assumptions of an instance are not checked.
Times(k) == Factor * k
Both(j, k) == Join(Times(j), Times(k))
RECURSIVE Power(_)
Power(k) == IF k = 0 THEN 1 ELSE Times(Power(k - 1))
powers[k \in 0..3] == IF k = 0 THEN 1 ELSE Times(powers[k - 1])
Bound == 1
UsesBound == Bound
  ---- MODULE Inner ----
  CONSTANT Offset
  Value == Factor + Offset
  ====
Shifted(k) == INSTANCE Inner WITH Offset <- Times(k)
====
