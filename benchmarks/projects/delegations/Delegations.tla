---------------------------- MODULE Delegations ----------------------------
(* A file server lets clients cache one file: many readers, or one writer. *)
(* It recalls delegations that are in the way. Messages may be reordered.  *)
(* The file's content is the number of the write that produced it.         *)
EXTENDS Naturals, Sequences
CONSTANTS Clients, MaxWrites, MaxOpens
VARIABLES mode, waiting, owed, cache, holders, recalled, queue, stored, net, writes, opens

client == <<mode, waiting, owed, cache>>
server == <<holders, recalled, queue, stored>>
vars == <<mode, waiting, owed, cache, holders, recalled, queue, stored, net, writes, opens>>

Msg(kind, c, how, data) == [kind |-> kind, client |-> c, mode |-> how, data |-> data]

Init == /\ mode = [c \in Clients |-> "closed"]
        /\ cache = [c \in Clients |-> 0]
        /\ holders = [c \in Clients |-> "closed"]
        /\ waiting = {} /\ owed = {} /\ recalled = {} /\ net = {}
        /\ queue = <<>>
        /\ stored = 1 /\ writes = 0 /\ opens = 0

Latest == writes + 1

Open(c, how) ==
    /\ mode[c] = "closed" /\ c \notin waiting
    /\ waiting' = waiting \cup {c}
    /\ net' = net \cup {Msg("want", c, how, 0)}
    /\ opens' = opens + 1
    /\ UNCHANGED <<mode, owed, cache, server, writes>>

Write(c) ==
    /\ mode[c] = "write"
    /\ cache' = [cache EXCEPT ![c] = Latest + 1]
    /\ writes' = writes + 1
    /\ UNCHANGED <<mode, waiting, owed, server, net, opens>>

LocalWrite ==
    /\ \A c \in Clients : holders[c] = "closed"
    /\ stored' = Latest + 1
    /\ writes' = writes + 1
    /\ UNCHANGED <<client, holders, recalled, queue, net, opens>>

InTheWay(want) ==
    {c \in Clients : /\ holders[c] # "closed"
                     /\ c = want.client \/ holders[c] = "write" \/ want.mode = "write"}

Grant ==
    /\ queue # <<>>
    /\ InTheWay(Head(queue)) = {}
    /\ holders' = [holders EXCEPT ![Head(queue).client] = Head(queue).mode]
    /\ net' = net \cup {Msg("grant", Head(queue).client, Head(queue).mode, stored)}
    /\ queue' = Tail(queue)
    /\ UNCHANGED <<client, recalled, stored, writes, opens>>

Recall ==
    /\ queue # <<>>
    /\ LET late == InTheWay(Head(queue)) \ recalled
       IN /\ late # {}
          /\ recalled' = recalled \cup late
          /\ net' = net \cup {Msg("recall", c, holders[c], 0) : c \in late}
    /\ UNCHANGED <<client, holders, queue, stored, writes, opens>>

OnWant(m) ==
    /\ queue' = Append(queue, [client |-> m.client, mode |-> m.mode])
    /\ net' = net \ {m}
    /\ UNCHANGED <<client, holders, recalled, stored>>

OnReturn(m) ==
    /\ stored' = IF m.mode = "write" THEN m.data ELSE stored
    /\ holders' = [holders EXCEPT ![m.client] = "closed"]
    /\ recalled' = recalled \ {m.client}
    /\ net' = net \ {m}
    /\ UNCHANGED <<client, queue>>

Returned(c, how, data) == Msg("return", c, how, IF how = "write" THEN data ELSE 0)

OnGrant(m) ==
    /\ waiting' = waiting \ {m.client}
    /\ owed' = owed \ {m.client}
    /\ IF m.client \in owed
       THEN /\ net' = (net \ {m}) \cup {Returned(m.client, m.mode, m.data)}
            /\ UNCHANGED <<mode, cache>>
       ELSE /\ mode' = [mode EXCEPT ![m.client] = m.mode]
            /\ cache' = [cache EXCEPT ![m.client] = m.data]
            /\ net' = net \ {m}
    /\ UNCHANGED server

OnRecall(m) ==
    /\ IF mode[m.client] = "closed"
       THEN /\ owed' = owed \cup {m.client}   \* it has overtaken its grant
            /\ net' = net \ {m}
            /\ UNCHANGED <<mode, cache>>
       ELSE /\ net' = (net \ {m}) \cup {Returned(m.client, mode[m.client], cache[m.client])}
            /\ mode' = [mode EXCEPT ![m.client] = "closed"]
            /\ cache' = [cache EXCEPT ![m.client] = 0]
            /\ UNCHANGED owed
    /\ UNCHANGED <<waiting, server>>

Receive(m) ==
    /\ CASE m.kind = "want" -> OnWant(m)
         [] m.kind = "return" -> OnReturn(m)
         [] m.kind = "grant" -> OnGrant(m)
         [] m.kind = "recall" -> OnRecall(m)
    /\ UNCHANGED <<writes, opens>>

Next == \/ \E c \in Clients, how \in {"read", "write"} : Open(c, how)
        \/ \E c \in Clients : Write(c)
        \/ \E m \in net : Receive(m)
        \/ LocalWrite \/ Grant \/ Recall

Spec == Init /\ [][Next]_vars
Bounded == writes <= MaxWrites /\ opens <= MaxOpens

InFlight(c, kinds) == \E m \in net : m.client = c /\ m.kind \in kinds

WriterIsAlone == \A a, b \in Clients : a # b /\ mode[a] = "write" => mode[b] = "closed"
CachesAreFresh == \A c \in Clients : mode[c] # "closed" => cache[c] = Latest
NoWriteLost == (\A c \in Clients : holders[c] # "write") => stored = Latest
NoRecallLost == \A c \in recalled : c \in owed \/ InFlight(c, {"recall", "return"})
NoOpenLost == \A c \in waiting : \/ InFlight(c, {"want", "grant"})
                                 \/ \E i \in 1..Len(queue) : queue[i].client = c
=============================================================================
