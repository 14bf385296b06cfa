"""Consistent hashing with virtual nodes and replicas, and the hand-over of ranges."""

from . import flaws as flaws
from .core import CODEC, Get, Give, Put, ShardServer, Written
from .directory import ShardDirectory
from .ring import RangeMove, Ring
from .store import StoreNode
from .store_messages import STORE_CODEC, Done, Poll, Publish, Read, Redirect, Unknown, View, Write
from .tokens import TokenPlacement

__all__ = [
    "CODEC",
    "Get",
    "Give",
    "RangeMove",
    "Put",
    "Ring",
    "ShardServer",
    "Written",
    "ShardDirectory",
    "StoreNode",
    "STORE_CODEC",
    "Done",
    "Poll",
    "Publish",
    "Read",
    "Redirect",
    "Unknown",
    "View",
    "Write",
    "TokenPlacement",
]
