//! Attaches the Raft to Quorate. Change this file to fit your own Raft.

mod json;
mod lines;
mod quorate;
mod raft;

use json::{object, Json};
use quorate::{Context, Node, Request};
use raft::{Durable, Entry, Host, Message, Raft};

struct Server {
    raft: Raft<Context<Server>>,
}

impl Node for Server {
    type Message = Message;
    type Stored = Durable;

    /// 1. Starts a node, or restarts it from what it has stored.
    fn start(context: Context<Self>, stored: Option<Durable>) -> Self {
        let name = context.name.clone();
        let peers = context.peers.clone();
        let raft = Raft::new(name, peers, context, stored.unwrap_or_default());
        Self { raft }
    }

    /// 2. Hands it a request: "client_request" with a value to write, or "read" without one.
    fn request(&mut self, request: Request) {
        let value = request.arguments["value"].as_str().map(String::from);
        if !self.raft.propose(request.id, value) {
            self.raft.host.refuse(request.id);
        }
    }

    /// 3. Reports its share of the spec's variables.
    fn state(&self) -> Json {
        let raft = &self.raft;
        let report = |entry: &Entry| object! { "term": entry.term, "value": entry.value.clone() };
        object! {
            "current_term": raft.durable.term,
            "voted_for": raft.durable.voted_for.clone(),
            "role": format!("{:?}", raft.role).to_lowercase(),
            "log": raft.durable.log.iter().map(report).collect::<Vec<_>>(),
            "commit_index": raft.commit_index,
            "next_index": raft.next_index.clone(),
            "match_index": raft.match_index.clone(),
        }
    }

    fn receive(&mut self, from: &str, message: Message) {
        self.raft.receive(from, message);
    }

    fn timeout(&mut self, timer: &str) {
        self.raft.timeout(timer);
    }
}

impl Host for Context<Server> {
    fn send(&self, to: &str, message: Message) {
        Context::send(self, to, message);
    }

    fn store(&self, state: &Durable) {
        Context::store(self, state.clone());
    }

    fn set_timer(&self, timer: &str, milliseconds: u64) {
        Context::set_timer(self, timer, milliseconds);
    }

    fn answer(&self, request: u64, value: Option<&str>) {
        Context::answer(self, request, value);
    }

    fn random(&self, limit: u64) -> u64 {
        Context::random(self, limit)
    }
}

fn main() -> std::io::Result<()> {
    quorate::serve::<Server>(object! { "answers": "register" })
}
