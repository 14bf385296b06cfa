"""Isolation of transactions on lists and registers, judged by their dependency graph.

The levels and anomalies are those of Adya (1999), and the way to see dependencies in what clients
read is that of Elle (Kingsbury and Alvaro, 2020). `inference` finds the dependencies and the wrong
reads, `cycles` the shortest cycles, and `searches` orders the writes that no read orders.
`check` puts them together, and `choice` says which histories come here.

Lists begin empty, and registers as null or as the value of `--initial`. No key may get the same
value twice, and no register its initial value, except that a failed transaction may be tried again.
If the reads leave the order of some writes open, a level holds if it does in some order. A pass
then names such keys, since the database may have used a worse order. Reading every list at the end
avoids most of that.
"""
