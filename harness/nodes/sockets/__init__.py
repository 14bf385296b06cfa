"""Nodes in Python with their own sockets, timers, threads and files.

Each life of a node is a run of `event_loop`, and so has a clock of its own. All of its code runs in
scheduled threads. The caller's thread only resumes them, and can walk away from one that hangs.
"""
