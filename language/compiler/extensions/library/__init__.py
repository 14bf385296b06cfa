"""Extensions for the modules and classes of Python's library. Each is imported by itself."""
