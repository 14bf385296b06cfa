"""The rules of Raft, one module for each part of the protocol. `rules.py` combines them."""
