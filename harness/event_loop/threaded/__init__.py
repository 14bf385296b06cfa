"""Threads under the scheduler.

`threads` runs one at a time, `switching` and `native` lay the points at which they can change, and
`stepwise` chooses among them while all their orders are tried.
"""
