---- MODULE TLCExt ----
\* Further operators for models. Most of them read or change TLC's own state.
LOCAL INSTANCE TLC
CONSTANTS AssertError(_, _), TLCGetOrDefault(_, _), Trace, CounterExample, ToTrace(_)
CONSTANTS TLCModelValue(_), TLCDefer(_), PickSuccessor(_), TLCFP(_), TLCEvalDefinition(_)
CONSTANTS TLCGetAndSet(_, _, _, _)

AssertEq(left, right) == left = right
TLCNoOp(value) == value
TLCCache(value, key) == value
====
