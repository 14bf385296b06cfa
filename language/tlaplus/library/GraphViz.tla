---- MODULE GraphViz ----
\* Graphs as text. The last two arguments of DotDiGraph are operators.
CONSTANT DotDiGraph(_, _, _)
====
