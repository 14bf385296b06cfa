"""Unedited first attempts at specs, and a program that says how `quorate check` takes them."""
