---- MODULE Graphs ----
\* Directed graphs: records with a set `node` and a set `edge` of pairs.
EXTENDS Naturals, Sequences, FiniteSets, SequencesExt, Relation

LOCAL GraphOf(nodes, edges) == [node |-> nodes, edge |-> edges]

EmptyGraph == GraphOf({}, {})
Graphs(nodes) == {GraphOf(nodes, edges) : edges \in SUBSET (nodes \X nodes)}
GraphUnion(left, right) == GraphOf(left.node \cup right.node, left.edge \cup right.edge)
Transpose(graph) == GraphOf(graph.node, {<<pair[2], pair[1]>> : pair \in graph.edge})

IsDirectedGraph(graph) ==
    DOMAIN graph = {"node", "edge"} /\ \A pair \in graph.edge : pair \in graph.node \X graph.node

IsUndirectedGraph(graph) == IsDirectedGraph(graph) /\ Transpose(graph) = graph

DirectedSubgraph(graph) ==
    UNION {{GraphOf(nodes, edges) : edges \in SUBSET (graph.edge \cap (nodes \X nodes))} :
            nodes \in SUBSET graph.node}

UndirectedSubgraph(graph) == {part \in DirectedSubgraph(graph) : Transpose(part) = part}

AllSuccessors(graph, nodes) == {b \in graph.node : \E a \in nodes : <<a, b>> \in graph.edge}
AllPredecessors(graph, nodes) == {a \in graph.node : \E b \in nodes : <<a, b>> \in graph.edge}
Successors(graph, a) == AllSuccessors(graph, {a})
Predecessors(graph, b) == AllPredecessors(graph, {b})
OutDegree(graph, a) == Cardinality(Successors(graph, a))
InDegree(graph, b) == Cardinality(Predecessors(graph, b))
Roots(graph) == graph.node \ AllSuccessors(graph, graph.node)
Leaves(graph) == graph.node \ AllPredecessors(graph, graph.node)

Descendants(graph, a) ==
    FoldSet(LAMBDA unused, reached : AllSuccessors(graph, reached \cup {a}), {}, graph.node)

Ancestors(graph, b) == Descendants(Transpose(graph), b)
AreConnectedIn(a, b, graph) == a \in graph.node /\ (a = b \/ b \in Descendants(graph, a))

ConnectionsIn(graph) ==
    ReflexiveTransitiveClosure([a, b \in graph.node |-> <<a, b>> \in graph.edge], graph.node)

IsStronglyConnected(graph) == \A a \in graph.node : Descendants(graph, a) \cup {a} = graph.node
HasCycle(graph) == \E a \in graph.node : a \in Descendants(graph, a)
IsDag(graph) == IsDirectedGraph(graph) /\ ~HasCycle(graph)

Path(graph) ==
    {walk \in Seq(graph.node) :
        Len(walk) > 0 /\ \A at \in 2..Len(walk) : <<walk[at - 1], walk[at]>> \in graph.edge}

SimplePath(graph) ==
    LET Longer(walk) == {Append(walk, b) : b \in Successors(graph, Last(walk)) \ Range(walk)}
        Grown(unused, walks) == walks \cup UNION {Longer(walk) : walk \in walks}
    IN  FoldSet(Grown, {<<a>> : a \in graph.node}, graph.node)

\* The edges of a tree point towards its root.
IsTreeWithRoot(graph, root) ==
    /\ IsDirectedGraph(graph)
    /\ graph.node = Ancestors(graph, root) \cup {root}
    /\ Cardinality(graph.edge) + 1 = Cardinality(graph.node)

IsBipartiteWithPartitions(graph, left, right) ==
    /\ \A a \in left : a \notin right
    /\ graph.node \ left \subseteq right
    /\ graph.edge \subseteq (left \X right) \cup (right \X left)
====
