"""The stage `overlaps`: `search` looks for races, and `lanes` has the steps of one run.

A second step begins while the first one waits. The results and the state must be those of some
order of the steps. A step that comes before the spec allows it may be refused, ignored or made to
wait. A failure is a race only if the same steps pass one after the other.

Of the faults, only a restart overlaps. A node that is starting may refuse or drop what arrives, but
must not lose a request that it has answered.
"""
