"""Real database servers: their wire protocols, and the databases that runs are given.

Nothing here knows the scheduler. `event_loop/servers/` drives the sessions of `contract`.
"""
