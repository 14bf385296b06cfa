"""`--engine swarm`: long random runs that switch steps off, and go on from new states.

A run consists of *phases* (`phases.py`), each of which favours some actions and pauses some nodes.
A *view* (`views.py`) sorts states into *cells* by a few of their variables, and most runs go on
from a cell that was rarely visited. Each *round* starts afresh, with other phases and views.
"""
