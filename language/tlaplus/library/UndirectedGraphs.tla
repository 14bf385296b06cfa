---- MODULE UndirectedGraphs ----
\* Graphs whose edges are sets of one or two nodes.
LOCAL INSTANCE FiniteSets
LOCAL Directed == INSTANCE Graphs

LOCAL AllEdges(nodes) == {{a, b} : a, b \in nodes}

LOCAL BothWays(graph) ==
    [node |-> graph.node, edge |-> {<<a, b>> \in graph.node \X graph.node : {a, b} \in graph.edge}]

UndirectedGraphs(nodes) == [node : {nodes}, edge : SUBSET AllEdges(nodes)]
IsUndirectedGraph(graph) == graph \in UndirectedGraphs(graph.node)

IsLoopFreeUndirectedGraph(graph) ==
    IsUndirectedGraph(graph) /\ \A ends \in graph.edge : Cardinality(ends) = 2

UndirectedSubgraph(graph) ==
    UNION {[node : {nodes}, edge : SUBSET (graph.edge \cap AllEdges(nodes))] :
            nodes \in SUBSET graph.node}

Path(graph) == Directed!Path(BothWays(graph))
SimplePath(graph) == Directed!SimplePath(BothWays(graph))
AreConnectedIn(a, b, graph) == Directed!AreConnectedIn(a, b, BothWays(graph))
ConnectedComponents(graph) == {Directed!Descendants(BothWays(graph), a) \cup {a} : a \in graph.node}
IsStronglyConnected(graph) == Cardinality(ConnectedComponents(graph)) = 1
====
