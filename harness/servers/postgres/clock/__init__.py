"""Gives PostgreSQL the run's time and chance, and names what still differs from run to run.

`now()` and its like are replaced with expressions that read a setting of the session: on the wire,
and in the schema of a database that Quorate has created. The setting is sent ahead of a statement.
"""
