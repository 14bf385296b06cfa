"""The collections that a spec's methods run on: `Map`, `Set`, `Seq` and `Bag`."""
