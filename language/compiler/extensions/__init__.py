"""The rarer constructs, one module or package each. None imports another, and the core none.

An extension is imported when a spec uses its construct: when the core calls a hook that it
implements, or looks up a key that `dispatch/registry.py` gives it. Without it, the construct is
refused.
"""
