"""The meaning of a module. `generation` turns terms into Python code, which calls `runtime`."""
