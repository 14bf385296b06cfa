---- MODULE IOUtils ----
\* Files, processes and the environment, and numbers as text.
LOCAL INSTANCE Integers
LOCAL INSTANCE Sequences
LOCAL INSTANCE TLC
LOCAL INSTANCE QuorateLoops
CONSTANTS IOSerialize(_, _, _), IODeserialize(_, _), Serialize(_, _, _), Deserialize(_, _)
CONSTANTS IOExec(_), IOEnvExec(_, _), IOExecTemplate(_, _), IOEnvExecTemplate(_, _, _), IOEnv

atoi(text) ==
    LET Digit(at) == CHOOSE digit \in 0..9 : ToString(digit) = SubSeq(text, at, at)
        From(first) ==
            FoldLeft(LAMBDA sum, at : 10 * sum + Digit(at), Digit(first),
                     SetToSeq((first + 1)..Len(text)))
    IN  CASE SubSeq(text, 1, 1) = "-" -> -From(2)
          [] SubSeq(text, 1, 1) = "+" -> From(2)
          [] OTHER -> From(1)

zeroPadN(number, width) ==
    LET Padded(text, length) == IF Len(text) < length THEN "0" \o text ELSE text
    IN  FoldLeft(Padded, ToString(number), SetToSeq(1..width))
====
