---- MODULE Peterson ----
EXTENDS Integers
(* --algorithm Peterson
variables flag = [i \in 0..1 |-> FALSE], turn = 0;
process P \in 0..1
begin
  idle:     skip;
  raise:    flag[self] := TRUE;
  yield:    turn := 1 - self;
  peek:     if ~flag[1 - self] then goto critical; end if;
  look:     if turn # self then goto peek; end if;
  critical: skip;
  lower:    flag[self] := FALSE;
            goto idle;
end process;
end algorithm; *)
\* BEGIN TRANSLATION
\* END TRANSLATION
Exclusive == ~(pc[0] = "critical" /\ pc[1] = "critical")
====
