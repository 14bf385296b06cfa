---- MODULE FastMutex ----
\* Lamport's fast mutual exclusion. -1 stands for nobody; j is set back to 0 where it dies.
EXTENDS Integers
CONSTANTS size
(* --algorithm FastMutex
variables x = -1, y = -1, trying = [i \in 0..size-1 |-> FALSE];
process P \in 0..size-1
variables j = 0;
begin
  announce: trying[self] := TRUE;
  mark:     x := self;
  test:     if y = -1 then goto claim; end if;
  retreat:  trying[self] := FALSE;
  free:     await y = -1;
            goto announce;
  claim:    y := self;
  check:    if x = self then goto critical; end if;
  slow:     trying[self] := FALSE;
  others:   await ~trying[j];
            if j < size - 1 then j := j + 1; goto others; else j := 0; end if;
  won:      if y = self then goto critical; end if;
  lost:     await y = -1;
            goto announce;
  critical: y := -1;
  leave:    trying[self] := FALSE;
            goto announce;
end process;
end algorithm; *)
\* BEGIN TRANSLATION
\* END TRANSLATION
Exclusive == \A a, b \in 0..size-1 : a # b => ~(pc[a] = "critical" /\ pc[b] = "critical")
====
