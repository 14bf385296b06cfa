"""Finds objects, and what refers to them, without reading all of a large heap each time.

The collector's searches take time for each object, but skip the frozen ones. So `set_aside` freezes
a large heap, except for the objects that will be looked for. A frozen object can still be changed.
`referrers` notices that by the reference counts, and then reads the frozen objects too.

A process with a million objects thus pays once for the search of `time.time`: its hundred holders
stay unfrozen, and explain its count until the program stores the function somewhere else.
One that native code holds, as Cython does `open`, costs a pass of the collector in each search.
"""

from .freezing import is_slow_to_search, of_types, set_aside, thaw_for_full_collections
from .holders import HEAP_TYPE, holders_of, places_in, with_replacements
from .searching import all_objects, referrers

__all__ = [
    "HEAP_TYPE",
    "all_objects",
    "holders_of",
    "is_slow_to_search",
    "of_types",
    "places_in",
    "referrers",
    "set_aside",
    "thaw_for_full_collections",
    "with_replacements",
]
