"""asyncio's own event loop over a simulated world: clock, sockets and threads.

`loop` replaces only the selector, so callbacks run in the order that asyncio gives them. The
`scheduler` decides when I/O and threads complete and how the clock moves, and a `schedule` records
where it departs from the plain order. `intercepting` routes the standard library here.

So a race between two callbacks of the same turn is never tried. Timers keep their order too: a fake
service that should answer in any order has to sleep for random times. A program may make its own
event loops, also in threads, and asyncio's TLS works on the sockets in memory.

A run escapes if it uses something that is not simulated: a process, a signal, a wait for a pipe,
another machine, a socket or a loop that is older than the run, a socket's real descriptor, an
`ssl.SSLSocket`, or the system's epoll or kqueue, on which trio and uvloop are built. `selectors`,
`select.select` and `select.poll` are simulated. A process or a poller that a native extension uses
by itself goes unnoticed.
"""
