//! A register that is replicated by Raft. Replace this file with your own Raft.
//!
//! Numbers such as 5.2 are sections of Ongaro and Ousterhout, "In Search of an Understandable
//! Consensus Algorithm". The first entry of a log has index 1.

use std::collections::{BTreeMap, BTreeSet};

const HEARTBEAT_MS: u64 = 50;
const ELECTION_MS: u64 = 150;

/// Does all input and output for a server.
pub trait Host {
    fn send(&self, to: &str, message: Message);
    fn store(&self, state: &Durable);
    fn set_timer(&self, timer: &str, milliseconds: u64);
    fn answer(&self, request: u64, value: Option<&str>);
    fn random(&self, limit: u64) -> u64;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Follower,
    Candidate,
    Leader,
}

/// A write if it has a value, a read if it has only a request, and otherwise empty.
#[derive(Clone, Debug)]
pub struct Entry {
    pub term: u64,
    pub request: Option<u64>,
    pub value: Option<String>,
}

/// The term and index of an entry. The more up-to-date log ends with the greater one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EntryId {
    term: u64,
    index: usize,
}

#[derive(Clone, Debug)]
pub enum Message {
    RequestVote {
        term: u64,
        last: EntryId,
    },
    Vote {
        term: u64,
        granted: bool,
    },
    Append {
        term: u64,
        previous: EntryId,
        commit: usize,
        entries: Vec<Entry>,
    },
    Appended {
        term: u64,
        success: bool,
        index: usize,
    },
}

impl Message {
    fn term(&self) -> u64 {
        match *self {
            Self::RequestVote { term, .. }
            | Self::Vote { term, .. }
            | Self::Append { term, .. }
            | Self::Appended { term, .. } => term,
        }
    }
}

/// The state that survives a crash.
#[derive(Clone, Default)]
pub struct Durable {
    pub term: u64,
    pub voted_for: Option<String>,
    pub log: Vec<Entry>,
}

pub struct Raft<H> {
    pub host: H,
    pub durable: Durable,
    pub role: Role,
    pub commit_index: usize,
    pub next_index: BTreeMap<String, usize>,
    pub match_index: BTreeMap<String, usize>,
    name: String,
    peers: Vec<String>,
    votes: BTreeSet<String>,
    register: Option<String>,
    /// The requests whose clients wait at this server.
    waiting: BTreeSet<u64>,
}

impl<H: Host> Raft<H> {
    pub fn new(name: String, peers: Vec<String>, host: H, durable: Durable) -> Self {
        let raft = Self {
            host,
            durable,
            role: Role::Follower,
            commit_index: 0,
            next_index: BTreeMap::new(),
            match_index: BTreeMap::new(),
            name,
            peers,
            votes: BTreeSet::new(),
            register: None,
            waiting: BTreeSet::new(),
        };
        raft.reset_election_timer();
        raft
    }

    /// Begins a write, or a read if there is no value. Returns false unless this server leads.
    pub fn propose(&mut self, request: u64, value: Option<String>) -> bool {
        if self.role != Role::Leader {
            return false;
        }
        self.waiting.insert(request);
        self.append(Some(request), value);
        true
    }

    pub fn timeout(&mut self, timer: &str) {
        match timer {
            "heartbeat" if self.role == Role::Leader => self.broadcast(),
            "election" if self.role != Role::Leader => self.start_election(),
            _ => {}
        }
    }

    pub fn receive(&mut self, from: &str, message: Message) {
        if message.term() > self.durable.term {
            self.enter_term(message.term());
        }
        match message {
            Message::RequestVote { term, last } => self.on_request_vote(from, term, last),
            Message::Vote { term, granted } => self.on_vote(from, term, granted),
            Message::Append {
                term,
                previous,
                commit,
                entries,
            } => self.on_append(from, term, previous, commit, entries),
            Message::Appended {
                term,
                success,
                index,
            } => self.on_appended(from, term, success, index),
        }
    }

    // Elections (5.2)

    fn enter_term(&mut self, term: u64) {
        if self.role == Role::Leader {
            self.reset_election_timer();
        }
        self.role = Role::Follower;
        self.durable.term = term;
        self.durable.voted_for = None;
        self.host.store(&self.durable);
    }

    fn start_election(&mut self) {
        self.role = Role::Candidate;
        self.durable.term += 1;
        self.durable.voted_for = Some(self.name.clone());
        self.host.store(&self.durable);
        self.reset_election_timer();
        let term = self.durable.term;
        let last = self.last_id();
        for peer in &self.peers {
            self.host.send(peer, Message::RequestVote { term, last });
        }
        self.votes.clear();
        self.count_vote(self.name.clone());
    }

    fn on_request_vote(&mut self, from: &str, term: u64, last: EntryId) {
        let choice = self.durable.voted_for.as_deref().unwrap_or(from);
        let mut granted = term == self.durable.term && choice == from;
        granted &= last >= self.last_id(); // the election restriction (5.4.1)
        if granted {
            self.durable.voted_for = Some(from.to_owned());
            self.host.store(&self.durable);
            self.reset_election_timer();
        }
        let term = self.durable.term;
        self.host.send(from, Message::Vote { term, granted });
    }

    fn on_vote(&mut self, from: &str, term: u64, granted: bool) {
        if self.role == Role::Candidate && term == self.durable.term && granted {
            self.count_vote(from.to_owned());
        }
    }

    fn count_vote(&mut self, voter: String) {
        self.votes.insert(voter);
        if !self.is_majority(self.votes.len()) {
            return;
        }
        self.role = Role::Leader;
        let next = self.durable.log.len() + 1;
        for peer in &self.peers {
            self.next_index.insert(peer.clone(), next);
            self.match_index.insert(peer.clone(), 0);
        }
        self.append(None, None); // An empty entry commits those of earlier terms (8).
    }

    // Replication (5.3)

    fn append(&mut self, request: Option<u64>, value: Option<String>) {
        self.durable.log.push(Entry {
            term: self.durable.term,
            request,
            value,
        });
        self.host.store(&self.durable);
        self.advance_commit();
        self.broadcast();
    }

    fn broadcast(&self) {
        for peer in &self.peers {
            self.replicate(peer);
        }
        self.host.set_timer("heartbeat", HEARTBEAT_MS);
    }

    fn replicate(&self, peer: &str) {
        let previous = self.id_at(self.next_index[peer] - 1);
        let message = Message::Append {
            term: self.durable.term,
            previous,
            commit: self.commit_index,
            entries: self.durable.log[previous.index..].to_vec(),
        };
        self.host.send(peer, message);
    }

    fn on_append(
        &mut self,
        from: &str,
        term: u64,
        previous: EntryId,
        commit: usize,
        entries: Vec<Entry>,
    ) {
        if term == self.durable.term {
            self.role = Role::Follower;
            self.reset_election_timer();
        }
        if term < self.durable.term || !self.has_entry(previous.index, previous.term) {
            // The leader can go on after the committed entries, since it has them too.
            self.send_appended(from, false, self.commit_index);
            return;
        }
        let mut index = previous.index;
        for entry in entries {
            index += 1;
            // Only a conflict cuts the log, since this message may be an old one.
            if !self.has_entry(index, entry.term) {
                self.durable.log.truncate(index - 1);
                self.durable.log.push(entry);
            }
        }
        if index > previous.index {
            self.host.store(&self.durable);
        }
        self.commit_up_to(commit.min(index));
        self.send_appended(from, true, index);
    }

    fn send_appended(&self, to: &str, success: bool, index: usize) {
        let message = Message::Appended {
            term: self.durable.term,
            success,
            index,
        };
        self.host.send(to, message);
    }

    fn on_appended(&mut self, from: &str, term: u64, success: bool, index: usize) {
        let leads_term = self.role == Role::Leader && term == self.durable.term;
        if !leads_term || index < self.match_index[from] {
            return;
        }
        if success {
            self.match_index.insert(from.to_owned(), index);
            self.next_index.insert(from.to_owned(), index + 1);
            self.advance_commit();
        } else if index + 1 < self.next_index[from] {
            self.next_index.insert(from.to_owned(), index + 1);
            self.replicate(from);
        }
    }

    fn advance_commit(&mut self) {
        for index in self.commit_index + 1..=self.durable.log.len() {
            let followers = self.match_index.values().filter(|&&last| last >= index);
            let copies = 1 + followers.count();
            // A majority is not enough for an entry of an earlier term (5.4.2).
            if self.is_majority(copies) && self.id_at(index).term == self.durable.term {
                self.commit_up_to(index);
            }
        }
    }

    fn commit_up_to(&mut self, index: usize) {
        while self.commit_index < index {
            let entry = &self.durable.log[self.commit_index];
            self.commit_index += 1;
            if entry.value.is_some() {
                self.register = entry.value.clone();
            }
            if let Some(request) = entry.request.and_then(|id| self.waiting.take(&id)) {
                self.host.answer(request, self.register.as_deref());
            }
        }
    }

    // Helpers

    fn id_at(&self, index: usize) -> EntryId {
        let term = match index {
            0 => 0,
            _ => self.durable.log[index - 1].term,
        };
        EntryId { term, index }
    }

    fn last_id(&self) -> EntryId {
        self.id_at(self.durable.log.len())
    }

    fn has_entry(&self, index: usize, term: u64) -> bool {
        index <= self.durable.log.len() && self.id_at(index).term == term
    }

    fn is_majority(&self, count: usize) -> bool {
        2 * count > self.peers.len() + 1
    }

    fn reset_election_timer(&self) {
        let delay = ELECTION_MS + self.host.random(ELECTION_MS);
        self.host.set_timer("election", delay);
    }
}
