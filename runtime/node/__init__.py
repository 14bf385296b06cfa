"""Runs cores as processes: gRPC between nodes, HTTP for clients, and a durable log (extra `serve`).

Start reading at `service.py`, which a protocol extends, and `node.py`, which drives it. This file
imports nothing, so that `config.py` and `cluster.py` work without the extra.
"""
