"""The PySyncObj library, driven one event at a time."""
