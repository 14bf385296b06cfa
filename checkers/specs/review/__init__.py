"""The review of a spec: how much each "holds" is worth, and which parts no instance uses."""
