"""Follows the files that an unchanged program writes, on Linux, and lets them lose power.

The kernel pauses the program before each call that may change a file, by seccomp notification.
`calls.py` has those calls, and `install.py` starts a program under their filter. `files.py` reads
what each call has changed into the disk that Python code has too. `watcher.py` serves the calls,
and can hold one of them or cut the power before it. `queues.py` tells if a ring bypasses it.

That needs Linux 5.5 on x86-64 or ARM. A watched process cannot gain privileges, and has a `TMPDIR`
of its own. No sync of the run's files reaches the real disk, but one that Linux would refuse fails
as usual.
"""
