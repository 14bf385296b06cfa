"""Paxos, from the consensus problem to Multi-Paxos."""
