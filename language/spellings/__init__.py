"""The ways to write a spec's values in logs, reports, histories, programs and imported traces.

`table` has every spelling, and `ambiguities` notes those with two readings. A reader that has a
type walks it and asks the table at each level. One that compares an item with a given value uses
`matching`, and `places` for the other readings. Stored traces have their own, strict codec.
"""
