"""`quorate init`: the example projects in `template/`, and how they are written."""
