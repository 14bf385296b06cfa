---- MODULE Names ----
\* A registry of user names on one server, which may crash at any time.
CONSTANTS Name, User, Nobody
VARIABLES up, owner
vars == <<up, owner>>

Init == up = TRUE /\ owner = [n \in Name |-> Nobody]

Register(n, u) == /\ up
                  /\ owner[n] = Nobody
                  /\ owner' = [owner EXCEPT ![n] = u]
                  /\ UNCHANGED up

Release(n, u) == /\ up
                 /\ owner[n] = u
                 /\ owner' = [owner EXCEPT ![n] = Nobody]
                 /\ UNCHANGED up

\* The server rewrites its log, which no client can notice.
Compact == up /\ UNCHANGED vars

Crash == up /\ up' = FALSE /\ UNCHANGED owner

Recover == ~up /\ up' = TRUE /\ UNCHANGED owner

Next == \/ \E n \in Name, u \in User : Register(n, u) \/ Release(n, u)
        \/ Compact \/ Crash \/ Recover

Spec == Init /\ [][Next]_vars

\* A name never passes straight from one user to another.
NoTheft == [][\A n \in Name : owner[n] # Nobody => owner'[n] \in {owner[n], Nobody}]_vars
====
