"""Redis, by versions 2 and 3 of its wire protocol, RESP.

Another task or a crash can come before each command on data, also within a pipeline. A script, a
function, and all from `MULTI` to `EXEC` run without a break.

Virtual time governs the expiry of keys, the timeouts of blocking commands, `TIME`, the ids of
`XADD` and the idle times of pending entries, also inside scripts. The expiry of a hash's fields
stays real. Where the server's own order is arbitrary, as for `KEYS`, `SMEMBERS`, `HGETALL` and
`SCAN`, the run's seed chooses one.

A server that the user names may have other clients. So `FLUSHALL` empties only the run's databases,
and published messages neither enter nor leave the run. Whatever could reach beyond the run is
refused, such as most administrative commands, or a script that calls `SELECT`.
"""
