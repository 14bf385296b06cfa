"""A replicated store in which one node is restored from an older copy of its folder."""
