"""Raft, from Figure 2 to all options of the dissertation."""
