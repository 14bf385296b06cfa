// A register that is replicated by Raft. Replace this file with your own Raft.
//
// Numbers such as 5.2 are sections of Ongaro and Ousterhout, "In Search of an Understandable
// Consensus Algorithm". The first entry of a log has index 1.

const HEARTBEAT_MS = 50;
const ELECTION_MS = 150;

export class Raft {
  // Durable. An entry is { term, request, value }, and only a write has a value.
  term = 0;
  votedFor = null;
  log = [];

  role = "follower";
  commitIndex = 0;
  votes = new Set();
  nextIndex = {};
  matchIndex = {};
  register = null;
  waiting = new Set(); // the requests whose clients wait at this server

  /** `host` does all input and output: it has send, store, setTimer, answer and random. */
  constructor(name, peers, host, stored) {
    this.name = name;
    this.peers = peers;
    this.host = host;
    Object.assign(this, stored);
    this.#resetElectionTimer();
  }

  /** Begins a write, or a read if `value` is null. Returns false unless this server leads. */
  propose(request, value) {
    if (this.role !== "leader") return false;
    this.waiting.add(request);
    this.#append(request, value);
    return true;
  }

  timeout(timer) {
    if (timer === "heartbeat" && this.role === "leader") this.#broadcast();
    if (timer === "election" && this.role !== "leader") this.#startElection();
  }

  receive(from, message) {
    if (message.term > this.term) this.#enterTerm(message.term);
    switch (message.type) {
      case "RequestVote":
        return this.#onRequestVote(from, message);
      case "Vote":
        return this.#onVote(from, message);
      case "Append":
        return this.#onAppend(from, message);
      case "Appended":
        return this.#onAppended(from, message);
    }
  }

  // Elections (5.2)

  #enterTerm(term) {
    if (this.role === "leader") this.#resetElectionTimer();
    this.role = "follower";
    this.term = term;
    this.votedFor = null;
    this.#persist();
  }

  #startElection() {
    this.role = "candidate";
    this.term += 1;
    this.votedFor = this.name;
    this.#persist();
    this.#resetElectionTimer();
    const lastIndex = this.log.length;
    for (const peer of this.peers) {
      this.#send(peer, "RequestVote", { lastIndex, lastTerm: this.#termAt(lastIndex) });
    }
    this.votes.clear();
    this.#countVote(this.name);
  }

  #onRequestVote(from, { term, lastIndex, lastTerm }) {
    let granted = term === this.term && (this.votedFor === null || this.votedFor === from);
    granted &&= this.#isUpToDate(lastIndex, lastTerm); // the election restriction (5.4.1)
    if (granted) {
      this.votedFor = from;
      this.#persist();
      this.#resetElectionTimer();
    }
    this.#send(from, "Vote", { granted });
  }

  #isUpToDate(lastIndex, lastTerm) {
    const ownTerm = this.#termAt(this.log.length);
    return lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= this.log.length);
  }

  #onVote(from, { term, granted }) {
    if (this.role === "candidate" && term === this.term && granted) this.#countVote(from);
  }

  #countVote(voter) {
    this.votes.add(voter);
    if (!this.#isMajority(this.votes.size)) return;
    this.role = "leader";
    for (const peer of this.peers) {
      this.nextIndex[peer] = this.log.length + 1;
      this.matchIndex[peer] = 0;
    }
    this.#append(null, null); // An empty entry commits those of earlier terms (8).
  }

  // Replication (5.3)

  #append(request, value) {
    this.log.push({ term: this.term, request, value });
    this.#persist();
    this.#advanceCommit();
    this.#broadcast();
  }

  #broadcast() {
    for (const peer of this.peers) this.#replicate(peer);
    this.host.setTimer("heartbeat", HEARTBEAT_MS);
  }

  #replicate(peer) {
    const prevIndex = this.nextIndex[peer] - 1;
    this.#send(peer, "Append", {
      prevIndex,
      prevTerm: this.#termAt(prevIndex),
      commit: this.commitIndex,
      entries: this.log.slice(prevIndex),
    });
  }

  #onAppend(from, { term, prevIndex, prevTerm, commit, entries }) {
    if (term === this.term) {
      this.role = "follower";
      this.#resetElectionTimer();
    }
    if (term < this.term || !this.#hasEntry(prevIndex, prevTerm)) {
      // The leader can go on after the committed entries, since it has them too.
      this.#send(from, "Appended", { success: false, index: this.commitIndex });
      return;
    }
    let index = prevIndex;
    for (const entry of entries) {
      index += 1;
      // Only a conflict cuts the log, since this message may be an old one.
      if (!this.#hasEntry(index, entry.term)) this.log.splice(index - 1, Infinity, entry);
    }
    if (entries.length > 0) this.#persist();
    this.#commitUpTo(Math.min(commit, index));
    this.#send(from, "Appended", { success: true, index });
  }

  #onAppended(from, { term, success, index }) {
    if (this.role !== "leader" || term !== this.term || index < this.matchIndex[from]) return;
    if (success) {
      this.matchIndex[from] = index;
      this.nextIndex[from] = index + 1;
      this.#advanceCommit();
    } else if (index + 1 < this.nextIndex[from]) {
      this.nextIndex[from] = index + 1;
      this.#replicate(from);
    }
  }

  #advanceCommit() {
    for (let index = this.commitIndex + 1; index <= this.log.length; index++) {
      const copies = 1 + this.peers.filter((peer) => this.matchIndex[peer] >= index).length;
      // A majority is not enough for an entry of an earlier term (5.4.2).
      if (this.#isMajority(copies) && this.#termAt(index) === this.term) this.#commitUpTo(index);
    }
  }

  #commitUpTo(index) {
    while (this.commitIndex < index) {
      const { request, value } = this.log[this.commitIndex];
      this.commitIndex += 1;
      if (value !== null) this.register = value;
      if (this.waiting.delete(request)) this.host.answer(request, this.register);
    }
  }

  // Helpers

  #termAt(index) {
    return index === 0 ? 0 : this.log[index - 1].term;
  }

  #hasEntry(index, term) {
    return index <= this.log.length && this.#termAt(index) === term;
  }

  #isMajority(count) {
    return 2 * count > this.peers.length + 1;
  }

  #resetElectionTimer() {
    this.host.setTimer("election", ELECTION_MS + this.host.random(ELECTION_MS));
  }

  #persist() {
    this.host.store({ term: this.term, votedFor: this.votedFor, log: this.log });
  }

  #send(to, type, fields) {
    this.host.send(to, { type, term: this.term, ...fields });
  }
}
