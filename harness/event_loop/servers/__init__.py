"""Connections to real servers, as a resource of hosts.

A driver never reaches its server. What it writes to a socket in memory (`sockets`), or to a
descriptor of native code (`descriptors`), is relayed by `connections` one round trip at a time.
"""
