"""Threads under the scheduler.

`threads` runs one at a time, `switching` and `native` lay the points at which they can change, and
`stepwise` chooses among them while all their orders are tried. `pools` gives them jobs.

The points are numbered. Saved schedules refer to those numbers, so a new kind of point needs a new
version of `RULES` in `event_loop/schedule.py`.
"""
