"""`quorate init`: the example project in `template/`, and how it is written."""
