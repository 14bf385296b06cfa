---- MODULE DyadicRationals ----
\* Fractions whose denominator is a power of two.
LOCAL INSTANCE Integers
LOCAL INSTANCE Sequences
LOCAL INSTANCE TLC

LOCAL Powers == {2 ^ exponent : exponent \in 0..30}

LOCAL InLowestTerms(top, bottom) ==
    LET common == CHOOSE power \in Powers : (top \div power) % 2 = 1 \/ (bottom \div power) % 2 = 1
    IN  [num |-> top \div common, den |-> bottom \div common]

Zero == [num |-> 0, den |-> 1]
One == [num |-> 1, den |-> 1]
IsDyadicRational(fraction) == fraction.den \in Powers
Half(fraction) == InLowestTerms(fraction.num, 2 * fraction.den)

Add(left, right) ==
    LET bottom == IF left.den < right.den THEN right.den ELSE left.den
        Top(fraction) == fraction.num * (bottom \div fraction.den)
    IN  IF left = Zero THEN right ELSE InLowestTerms(Top(left) + Top(right), bottom)

PrettyPrint(fraction) ==
    ToString(fraction.num)
        \o (IF fraction \in {Zero, One} THEN "" ELSE "/" \o ToString(fraction.den))
====
