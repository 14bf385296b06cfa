---- MODULE Quorum ----
\* Families of sets of nodes in which any two members overlap, and which are closed upwards.

QuorumSystem(nodes) ==
    LET Admits(family, member) ==
            /\ \A other \in family : \E node \in member : node \in other
            /\ \A node \in nodes : member \cup {node} \in family
    IN  {family \in (SUBSET SUBSET nodes) \ {{}} : \A member \in family : Admits(family, member)}
====
