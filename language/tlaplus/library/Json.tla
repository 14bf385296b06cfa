---- MODULE Json ----
\* JSON as text and in files.
CONSTANTS ToJson(_), ToJsonArray(_), ToJsonObject(_)
CONSTANTS JsonSerialize(_, _), JsonDeserialize(_), ndJsonSerialize(_, _), ndJsonDeserialize(_)
====
