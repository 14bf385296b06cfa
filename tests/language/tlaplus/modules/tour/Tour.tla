Text before a module is ignored: " (* ;
---- MODULE Tour ----
(* Every assumption is true, (* also for TLC. *) *)
EXTENDS Integers, Sequences, FiniteSets, Base
CONSTANTS N, Nodes, Word, Table(_), Combine(_, _)
VARIABLE x

a ++ b == 10 * a + b
a \prec b == a < b
a ^+ == a + 1
Twice(Op(_, _), v) == Op(v, v)
Infix(_ ** _, v) == v ** 2
ASSUME 1 ++ 2 ++ 3 = 123 /\ 1 \prec 2 /\ 1^+ = 2
ASSUME Twice(+, 2) = 4 /\ Twice(LAMBDA p, q : p * q, 3) = 9 /\ Infix(-, 5) = 3
ASSUME -2^2 = -4 /\ 7 - 2 - 1 = 4 /\ -7 \div 2 = -3
ASSUME ~(1 + 1) \in {3} /\ Len("\"\\") = 2
ASSUME {1} \X {2} \X {3} = {<<1, 2, 3>>} /\ ({1} \X {2}) \X {3} = {<<<<1, 2>>, 3>>}
ASSUME {p \in {1, 2} : p \in {2}} = {2} /\ {(N \in {p}) : p \in {3}} = {TRUE}
ASSUME [<<p, q>> \in {<<1, 2>>}, r \in {3} |-> p + q + r][<<1, 2>>, 3] = 6
ASSUME [[u |-> <<1, 2>>] EXCEPT !.u[1] = @ + 4, !.u = [@ EXCEPT ![2] = @ * 4]].u = <<5, 8>>
ASSUME \/ /\ FALSE
          /\ \E p \in {} : p
       \/ TRUE
ASSUME /\ FALSE
       /\ TRUE
       => FALSE

RECURSIVE Even(_), Odd(_)
Even(k) == k = 0 \/ Odd(k - 1)
Odd(k) == k # 0 /\ Even(k - 1)
sum[k \in 0..4] == IF k = 0 THEN 0 ELSE k + sum[k - 1]
ASSUME Named == Even(4) /\ sum[4] = 10
ASSUME Named
AXIOM FALSE

One == INSTANCE Scaled WITH Factor <- 1, Join <- +
By(k) == INSTANCE Scaled WITH Factor <- k + 1, Join <- LAMBDA p, q : p ++ q
Within(k) == LET I(j) == INSTANCE Scaled WITH Factor <- j * k, Join <- * IN I(2)!Times(5)
ASSUME One!Times(3) = 3 /\ By(1)!Times(3) = 6 /\ By(By(1)!Times(1))!Power(2) = 9
ASSUME By(1)!Both(1, 2) = 24 /\ Twice(By!Times, 2) = 6 /\ Twice(One!Both, 1) = 2 /\ Within(3) = 30
ASSUME By(2)!Shifted(4)!Value = 15 /\ By(1)!powers[3] = 8
Hidden == "mine"

Parts == /\ first:: N = 3
         /\ \A p \in {7} : inner(p):: p > N
         /\ LET half == 4 IN half + half = 8
Chain == FALSE \/ FALSE \/ TRUE
ASSUME Parts!first /\ Parts!1!2 = 3 /\ ~Parts!inner(1) /\ Parts!2!(4) /\ Parts!2!1 = {7}
ASSUME Parts!3!half = 4 /\ Chain!2 /\ ~Chain!<<

THEOREM Small == N < 4
<1>1. ASSUME NEW p PROVE p = p
  <2> DEFINE q == 1
  <2> QED OBVIOUS
<1> QED BY <1>1 DEF Even, ++
AfterProof(p) == p
ASSUME AfterProof(Small!:)

None == CHOOSE p : p \notin Nodes
Nine == 9
Difference(p, q) == p - q
Few == 0..2
Short(S) == {<<>>}
ASSUME Cardinality(Nodes) = 2 /\ Word = "word" /\ None \notin Nodes /\ Table(2) = 20
ASSUME Combine(5, 3) = 2
ASSUME UsesLimit = 9 /\ One!UsesBound = 9
ASSUME Nat = {0, 1, 2} /\ Seq({1}) = {<<>>}

Least(S) == CHOOSE p \in S : TRUE
ASSUME Least({"zebra", "ant"}) = "zebra" /\ Least({"zebra", "half"}) = "half"
ASSUME Least({"half", "word"}) = "word" /\ Least({"zebra", "base"}) = "base"
ASSUME Least({"base", "t", "s"}) = "s" /\ Least({"Offset", "Limit"}) = "Limit"
ASSUME Least({"Limit", "seq"}) = "seq"

Init == x = 0
Next == x' = x
Spec == Init /\ [][Next]_x /\ WF_x(Next) /\ SF_<<x>>(Next)
====
So is text after it: " (* ;
