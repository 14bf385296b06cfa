"""asyncio's own event loop over a simulated world: clock, sockets and threads.

`loop` replaces only the selector, so callbacks run in the order that asyncio gives them. The
`scheduler` decides when I/O and threads complete and how the clock moves, and a `schedule` records
where it departs from the plain order. `intercepting` routes the standard library here.
"""
