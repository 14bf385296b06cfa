// Attaches the Raft to Quorate. Change this file to fit your own Raft.

import { serve } from "./quorate.mjs";
import { Raft } from "./raft.mjs";

class Server {
  /** 1. Starts a node, or restarts it from what it has stored. */
  constructor(context) {
    this.context = context;
    this.raft = new Raft(context.name, context.peers, context, context.stored);
  }

  /** 2. Hands it a request: "client_request" with a value to write, or "read". */
  request(request) {
    const value = request.action === "read" ? null : request.arguments.value;
    if (!this.raft.propose(request.id, value)) this.context.refuse(request.id);
  }

  /** 3. Reports its share of the spec's variables. */
  state() {
    return {
      current_term: this.raft.term,
      voted_for: this.raft.votedFor,
      role: this.raft.role,
      log: this.raft.log.map(({ term, value }) => ({ term, value })),
      commit_index: this.raft.commitIndex,
      next_index: this.raft.nextIndex,
      match_index: this.raft.matchIndex,
    };
  }

  receive(from, message) {
    this.raft.receive(from, message);
  }

  timeout(timer) {
    this.raft.timeout(timer);
  }
}

await serve((context) => new Server(context), { answers: "register" });
