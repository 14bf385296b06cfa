"""The changes to database drivers and to the libraries on top of them, during an interception.

They do two things. A driver on libpq is led to the relay, and waits where the scheduler sees it.
And what outlives a run, such as a global pool, is new in each run, as it is in a new process.
"""
