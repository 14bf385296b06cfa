---- MODULE Outbox ----
EXTENDS Naturals
VARIABLES stored, sent
vars == <<stored, sent>>

Init == stored = 0 /\ sent = 0
put == stored < 2 /\ stored' = stored + 1 /\ UNCHANGED sent
send == sent < stored /\ sent' = sent + 1 /\ UNCHANGED stored
lose == sent > 0 /\ sent' = sent - 1 /\ UNCHANGED stored
Spec == Init /\ [][put \/ send \/ lose]_vars /\ WF_vars(send)

only_stored == sent <= stored
all_sent == (sent < stored) ~> (sent > 0)
====
