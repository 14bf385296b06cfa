"""The state space as other engines use it: the graph, the visited set and labelled steps."""
