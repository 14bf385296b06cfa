---- MODULE Bitwise ----
\* Operations on the bits of 32-bit integers in two's complement.
LOCAL INSTANCE Integers
LOCAL INSTANCE Sequences
LOCAL INSTANCE QuorateLoops

LOCAL Weights == [at \in 1..31 |-> 2 ^ (at - 1)]
LOCAL SignBit == (-2147483647) - 1
LOCAL HasBit(number, weight) == (number \div weight) % 2 = 1

\* The result has no bit above those of `widest`, and most numbers in a model are small.
LOCAL WithBits(widest, IsSet(_), sign) ==
    LET weights == SubSeq(Weights, 1, IF widest \in 0..63 THEN 6 ELSE 31)
    IN  FoldLeft(LAMBDA sum, weight : IF IsSet(weight) THEN sum + weight ELSE sum, sign, weights)

left & right ==
    WithBits(left, LAMBDA weight : HasBit(left, weight) /\ HasBit(right, weight),
             IF left < 0 /\ right < 0 THEN SignBit ELSE 0)

left | right == left + (right - (left & right))
left ^^ right == LET both == left & right IN (left - both) + (right - both)

\* It flips the bits up to the highest that is set.
Not(number) == WithBits(number, LAMBDA weight : weight <= number /\ ~HasBit(number, weight), 0)

\* As in Java, zeros come in from the left, and the distance counts modulo 32.
shiftR(number, distance) ==
    LET half == IF number < 0 THEN ((number - SignBit) \div 2) + 2 ^ 30 ELSE number \div 2
    IN  IF distance % 32 = 0 THEN number ELSE half \div Weights[distance % 32]
====
