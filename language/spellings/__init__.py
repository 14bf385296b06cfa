"""The ways to write a spec's values in logs, reports, histories, programs and imported traces.

`table` has every spelling, and `ambiguities` notes those with two readings. A reader that has a
type walks it and asks the table at each level. One that compares an item with a given value uses
`matching`, and `places` for the other readings. Stored traces have their own, strict codec.

The three readers with types are `traces/interchange/typed.py` for logs and imported traces, the
decoders of `language/observable/reported/` for nodes and programs, and `declared.py` for histories.
They differ only in what may be missing or unknown. Answers, results and the logs of uncompiled
specs are compared with the spec's value by the `Matcher` of `matching.py`, which asks a `Place` if
the declared type allows another reading. `traces/plain_values.py` compares the values of code with
those of TLA+. A choice between two readings goes through `Ambiguities`, which makes a doubt of it.

| input | a missing field | a missing key of a `Map` | an unknown name |
| --- | --- | --- | --- |
| log | may be anything | may be anything | is an error |
| node or program | is null | has its initial value | is a further member of an enumeration |
| history | is null in an argument | stays out | takes the next unused node |
| imported trace | is an error | is None or empty | takes an unused node |

In a log, nothing may be missing inside a whole set, sequence, bag or dict. A name that looks like a
misspelling of a member does not become a further member. A field that the record lacks is an error,
but a history's argument and an imported variant drop it, with a doubt.
"""
