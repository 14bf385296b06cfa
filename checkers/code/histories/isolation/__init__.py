"""Isolation of transactions on lists and registers, judged by their dependency graph.

The levels and anomalies are those of Adya (1999), and the way to see dependencies in what clients
read is that of Elle (Kingsbury and Alvaro, 2020). `inference` finds the dependencies and the wrong
reads, `cycles` the shortest cycles, and `searches` orders the writes that no read orders.
`check` puts them together, and `choice` says which histories come here.
"""
