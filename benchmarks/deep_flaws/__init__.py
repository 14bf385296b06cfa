"""The built-in flaws at five to seven nodes, and how many of them random runs find."""
