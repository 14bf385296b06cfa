---- MODULE Base ----
LOCAL Hidden == "base"
Limit == 1
UsesLimit == Limit
====
