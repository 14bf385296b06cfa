"""Multi-Paxos with crashes and refusals."""
