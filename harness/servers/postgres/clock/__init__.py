"""Gives PostgreSQL the run's time and chance, and names what still differs from run to run.

`now()` and its like are replaced with expressions that read a setting of the session: on the wire,
and in the schema of a database that Quorate has created. The setting is sent ahead of a statement.

Some things stay real: `'now'` as a date, `timeofday()`, `now()` in a materialized view, the times
that the schema's own `INSERT` has taken, and the ids of transactions. The result names them, but
can miss them in SQL that a function puts together at run time.

In a database that Quorate has not created, `DEFAULT now()` writes the real time, while `now()` in a
statement is virtual. A statement that depends on such a column gives a doubt, but `SELECT *` is not
seen to depend on it.
"""
