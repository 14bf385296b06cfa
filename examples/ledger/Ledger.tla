------------------------------- MODULE Ledger -------------------------------
(* A server keeps balances in memory, and writes each transfer to a journal  *)
(* before it answers. To keep the journal short, it saves a snapshot and     *)
(* then trims the journal. It can crash at any time, also between these two. *)
EXTENDS Integers, Sequences

CONSTANTS Accounts,
          Opening,     \* the first balance of each account
          MaxTransfers \* bounds the model, and not the server

ASSUME Opening \in Nat

VARIABLES up,
          memory,   \* the balances, with the number of the last transfer
          snapshot, \* an earlier value of memory, on disk
          journal,  \* transfers, on disk
          confirmed \* the balances as the clients know them

vars == <<up, memory, snapshot, journal, confirmed>>

Fresh == [last |-> 0, balance |-> [a \in Accounts |-> Opening]]

Moved(balance, payer, payee) ==
    [balance EXCEPT ![payer] = @ - 1, ![payee] = @ + 1]

Applied(books, entry) ==
    [last |-> entry.number,
     balance |-> Moved(books.balance, entry.payer, entry.payee)]

RECURSIVE Replayed(_, _)
Replayed(books, entries) ==
    IF entries = <<>> THEN books
    ELSE Replayed(Applied(books, Head(entries)), Tail(entries))

Unsaved == SelectSeq(journal, LAMBDA entry : entry.number > snapshot.last)

ToReplay == Unsaved
WholeJournal == journal \* ReplayAll.cfg puts this in the place of ToReplay.
-----------------------------------------------------------------------------
Init ==
    /\ up = TRUE
    /\ memory = Fresh
    /\ snapshot = Fresh
    /\ journal = <<>>
    /\ confirmed = Fresh.balance

Transfer(payer, payee) ==
    LET entry == [number |-> memory.last + 1, payer |-> payer, payee |-> payee]
    IN  /\ up
        /\ payer # payee
        /\ memory.balance[payer] > 0
        /\ journal' = Append(journal, entry)
        /\ memory' = Applied(memory, entry)
        /\ confirmed' = Moved(confirmed, payer, payee)
        /\ UNCHANGED <<up, snapshot>>

Save ==
    /\ up
    /\ snapshot' = memory
    /\ UNCHANGED <<up, memory, journal, confirmed>>

Trim ==
    /\ up
    /\ journal' = Unsaved
    /\ UNCHANGED <<up, memory, snapshot, confirmed>>

Crash ==
    /\ up
    /\ up' = FALSE
    /\ memory' = Fresh
    /\ UNCHANGED <<snapshot, journal, confirmed>>

Recover ==
    /\ ~up
    /\ up' = TRUE
    /\ memory' = Replayed(snapshot, ToReplay)
    /\ UNCHANGED <<snapshot, journal, confirmed>>

Next ==
    \/ \E payer, payee \in Accounts : Transfer(payer, payee)
    \/ Save
    \/ Trim
    \/ Crash
    \/ Recover

Spec == Init /\ [][Next]_vars
-----------------------------------------------------------------------------
NoOverdraft == \A a \in Accounts : confirmed[a] >= 0

\* No confirmed transfer is lost, and none is made twice.
ExactlyOnce == up => memory.balance = confirmed

FewTransfers == memory.last <= MaxTransfers
=============================================================================
