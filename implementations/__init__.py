"""Protocol implementations: sans-IO cores, each with its known mistakes and its adapter."""
