"""PostgreSQL, by version 3 of its wire protocol.

Another task or a crash can come before each request that reads or writes data, also within a
pipeline. A query with several statements, or a call of a function, runs without a break until it
ends or waits for a lock. So races within one request are not tried.

`pg_sleep`, `lock_timeout`, `statement_timeout` and `deadlock_timeout` follow virtual time, and the
victim of a deadlock gets SQLSTATE 40P01 as usual. A `pg_sleep` or a `lock_timeout` inside a
function stays real, and gives a doubt. So do statements that one commit wakes together, unless
`pausing.py` can put them in order, which needs Linux and a local server that we may signal.
"""
