"""Starts servers and keeps the databases that runs are given, for `harness/server_urls.py`.

An adapter without `Control.SCHEDULED` has no relay, so the database of the URL itself is reset
before each of its sessions. Free nodes cannot share such a database.

A program may also connect to a database that its user keeps and resets. Scheduled runs then take
turns on it. Nothing makes unscheduled sessions do so, and they need a single worker.
"""
