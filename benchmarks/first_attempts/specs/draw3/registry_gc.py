"""Mark and sweep in the Docker registry.

The manual says to make the registry read-only during a collection.
Otherwise the layers of an image that is being pushed can be deleted.
"""

from typing import Literal

import quorate.language as q

IMAGES = {
    "web:1": ["base", "nginx"],
    "web:2": ["base", "nginx", "assets"],
    "db:1": ["base", "postgres"],
}


class Registry(q.Spec):
    pushers: q.Nodes
    stays_writable: bool = q.flaw("the registry accepts pushes during a collection")

    blobs: set[str] = set()
    manifests: set[str] = set()

    image: dict[q.Node, str] = {}
    todo: dict[q.Node, list[str]] = {}

    gc: Literal["off", "mark", "sweep"] = "off"
    worklist: list[str] = []
    marked: set[str] = set()

    @property
    def writable(self):
        return self.gc == "off" or self.stays_writable

    # --- clients ---

    @q.request
    def start_push(self, p: q.Node):
        q.require(self.writable and p not in self.image)
        tag = q.choose(sorted(IMAGES))
        q.require(tag not in self.manifests)
        self.image[p] = tag
        self.todo[p] = [layer for layer in IMAGES[tag] if layer not in self.blobs]

    @q.action
    def upload(self, p: q.Node):
        q.require(self.writable)
        q.require(self.todo.get(p))
        self.blobs.add(self.todo[p].pop(0))

    @q.action
    def put_manifest(self, p: q.Node):
        """Refused with BLOB_UNKNOWN if a layer has gone in the meantime."""
        q.require(self.writable and self.todo.get(p) == [])
        tag = self.image[p]
        del self.image[p], self.todo[p]
        if self.blobs.issuperset(IMAGES[tag]):
            self.manifests.add(tag)

    @q.request
    def untag(self):
        q.require(self.writable and self.manifests)
        self.manifests.remove(q.choose(self.manifests))

    # --- collector ---

    @q.timeout
    def start_gc(self):
        q.require(self.gc == "off")
        self.gc = "mark"
        self.worklist = sorted(self.manifests)

    @q.action
    def mark(self):
        q.require(self.gc == "mark")
        if self.worklist:
            tag, *self.worklist = self.worklist
            self.marked.update(IMAGES[tag])
        else:
            self.worklist = sorted(self.blobs - self.marked)
            self.marked = set()
            self.gc = "sweep"

    @q.action
    def sweep(self):
        q.require(self.gc == "sweep")
        if self.worklist:
            self.blobs.discard(self.worklist.pop())
        else:
            self.gc = "off"

    @q.invariant
    def pullable(self):
        """Every tagged image has all its layers."""
        return all(layer in self.blobs for tag in self.manifests for layer in IMAGES[tag])

    @q.witness
    def collects_beside_live_image(self):
        return self.gc == "sweep" and bool(self.worklist) and any(t.startswith("web:") for t in self.manifests)
