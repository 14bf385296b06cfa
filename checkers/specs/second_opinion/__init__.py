"""CPython's word on an instance: its own verdict, or a second opinion on that of another engine."""
