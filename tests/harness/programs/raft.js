// Raft servers behind a pipe. Like most real ones, a new leader appends an empty entry, and
// entries are sent at once. Without an argument they are correct. An argument names a bug:
// cuts_always, forgets_vote, or stores_late.
const bug = process.argv[2];

class Server {
  constructor(name, nodes, seed, stored) {
    this.name = name;
    this.peers = nodes.filter((node) => node !== name);
    this.seed = seed;
    this.term = stored?.term ?? 0;
    this.vote = bug === "forgets_vote" ? null : (stored?.vote ?? null);
    this.log = stored?.log ?? [];
    this.role = "follower";
    this.commit = 0;
    this.outbox = [];
    this.isDirty = false;
    this.resetTimer();
  }

  resetTimer() {
    this.seed = (this.seed * 16807) % 2147483647;
    this.ticksLeft = 4 + (this.seed % 5);
  }

  termAt(index) {
    return index === 0 ? 0 : this.log[index - 1]?.term;
  }

  isMajority(count) {
    return 2 * count > this.peers.length + 1;
  }

  send(to, message) {
    this.outbox.push({ to, message: { ...message, term: this.term } });
  }

  enterTerm(term, role, vote) {
    Object.assign(this, { term, role, vote, isDirty: true });
  }

  tick() {
    if (this.role === "leader") this.replicate();
    else if (--this.ticksLeft <= 0) this.campaign();
  }

  campaign() {
    this.enterTerm(this.term + 1, "candidate", this.name);
    this.votes = new Set([this.name]);
    this.resetTimer();
    const length = this.log.length;
    for (const peer of this.peers) this.send(peer, { type: "ask", last: this.termAt(length), length });
  }

  propose(value) {
    if (this.role !== "leader") return;
    this.log.push({ term: this.term, value });
    this.isDirty = true;
    this.replicate();
  }

  replicate() {
    for (const peer of this.peers) {
      const at = this.next[peer];
      const entries = this.log.slice(at, at + 2);
      this.send(peer, { type: "append", at, before: this.termAt(at), entries, commit: this.commit });
    }
  }

  receive(sender, message) {
    if (message.term > this.term) this.enterTerm(message.term, "follower", null);
    if (message.term < this.term) return;
    if (message.type === "ask") this.onAsk(sender, message);
    if (message.type === "append") this.onAppend(sender, message);
    if (message.type === "vote" && this.role === "candidate") this.onVote(sender);
    if (message.type === "ack" && this.role === "leader") this.onAck(sender, message);
    if (message.type === "no" && this.role === "leader") {
      this.next[sender] = Math.max(this.match[sender], this.next[sender] - 1);
    }
  }

  onAsk(candidate, { last, length }) {
    const lead = last - this.termAt(this.log.length) || length - this.log.length;
    if (lead < 0 || (this.vote ?? candidate) !== candidate) return;
    this.vote = candidate;
    this.isDirty = true;
    this.resetTimer();
    this.send(candidate, { type: "vote" });
  }

  onVote(voter) {
    if (!this.isMajority(this.votes.add(voter).size)) return;
    this.role = "leader";
    this.next = Object.fromEntries(this.peers.map((peer) => [peer, this.log.length]));
    this.match = Object.fromEntries(this.peers.map((peer) => [peer, 0]));
    this.propose(null);
  }

  onAppend(leader, { at, before, entries, commit }) {
    this.role = "follower";
    this.resetTimer();
    if (this.termAt(at) !== before) return this.send(leader, { type: "no" });
    if (bug === "cuts_always") this.replaceAfter(at, []);
    for (const entry of entries) {
      if (this.termAt(at + 1) !== entry.term) this.replaceAfter(at, [entry]);
      at += 1;
    }
    this.commit = Math.max(this.commit, Math.min(commit, at));
    this.send(leader, { type: "ack", at });
  }

  replaceAfter(index, entries) {
    this.log.splice(index, Infinity, ...entries);
    this.isDirty = true;
  }

  onAck(follower, message) {
    const at = Math.max(this.match[follower], Math.min(message.at, this.log.length));
    this.next[follower] = this.match[follower] = at;
    const copies = 1 + this.peers.filter((peer) => this.match[peer] >= at).length;
    if (this.isMajority(copies) && this.termAt(at) === this.term) this.commit = Math.max(this.commit, at);
  }
}

// The rest attaches the servers to Quorate.
let nodes = [];
let servers = {};

function reaction(server) {
  const { term, vote, log, role, commit } = server;
  const stores = server.isDirty ? [{ store: { term, vote, log } }] : [];
  const messages = server.outbox.splice(0);
  server.isDirty = false;
  return {
    state: { current_term: term, role, voted_for: vote, log, commit_index: commit },
    send: bug === "stores_late" ? [...messages, ...stores] : [...stores, ...messages],
  };
}

function answer(event) {
  switch (event.type) {
    case "hello":
      return { version: 1, mode: "nodes", options: { tick: 10 } };
    case "reset":
      nodes = event.nodes;
      servers = {};
      return {};
    case "crash":
      delete servers[event.node];
      return {};
    case "start":
      servers[event.node] = new Server(event.node, nodes, event.seed, event.stored);
      break;
    case "tick":
      servers[event.node].tick();
      break;
    case "deliver":
      servers[event.node].receive(event.from, event.message);
      break;
    case "request":
      if (event.action === "client_request") servers[event.node].propose(event.arguments.value);
      break;
  }
  return reaction(servers[event.node]);
}

require("readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => console.log(JSON.stringify(answer(JSON.parse(line)))));
