---- MODULE Lease ----
CONSTANT Client
VARIABLES holder, lapsed
vars == <<holder, lapsed>>
Init == holder = "" /\ lapsed = FALSE
Acquire(c) == holder = "" /\ holder' = c /\ lapsed' = FALSE
Release(c) == holder = c /\ holder' = "" /\ UNCHANGED lapsed
Expire == holder # "" /\ holder' = "" /\ lapsed' = TRUE
Restart == UNCHANGED vars
Next == Expire \/ Restart \/ \E c \in Client : Acquire(c) \/ Release(c)
Spec == Init /\ [][Next]_vars /\ WF_vars(Expire)
Frees == []<>(holder = "")
====
