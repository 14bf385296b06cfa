---- MODULE Bakery ----
\* PlusCal keeps dead locals in the state, so each is set back to 0 where it dies.
EXTENDS Integers
CONSTANTS size, rounds
(* --algorithm Bakery
variables picking = [i \in 0..size-1 |-> FALSE], number = [i \in 0..size-1 |-> 0];
process P \in 0..size-1
variables round = 0, j = 0, top = 0;
begin
  start:    skip;
  enter:    picking[self] := TRUE;
  scan:     top := IF number[j] > top THEN number[j] ELSE top;
            if j < size - 1 then j := j + 1; goto scan; else j := 0; end if;
  take:     number[self] := top + 1;
            top := 0;
  picked:   picking[self] := FALSE;
  settle:   await ~picking[j];
  queue:    await \/ number[j] = 0
                  \/ number[self] < number[j]
                  \/ number[self] = number[j] /\ self <= j;
            if j < size - 1 then j := j + 1; goto settle; else j := 0; end if;
  critical: number[self] := 0;
            if round < rounds - 1 then round := round + 1; goto enter; else round := 0; end if;
end process;
end algorithm; *)
\* BEGIN TRANSLATION
\* END TRANSLATION
Exclusive == \A a, b \in 0..size-1 : a # b => ~(pc[a] = "critical" /\ pc[b] = "critical")
====
