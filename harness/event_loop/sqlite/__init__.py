"""SQLite under the scheduler.

`databases` is the `Resource`. `commits` follows statements to their commits, `locks` reaches the
native library, and `private` tells which calls of a step no other step can notice.
"""
