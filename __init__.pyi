# Type checkers take `quorate` for a typed package by this file and py.typed. Python ignores both.
