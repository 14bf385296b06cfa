//! Runs nodes for Quorate. This file fits any protocol: keep it as it is.
//!
//! Messages and stored values stay in this process, and Quorate refers to them by number, so
//! their types need no serialisation.

#![allow(dead_code)] // Few nodes use all of this.

use std::cell::{Cell, RefCell, RefMut};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::path::PathBuf;
use std::rc::Rc;

use crate::json::{object, Json};
use crate::lines;

/// One life of a node. Each method finishes its work before it returns.
pub trait Node: Sized {
    /// Diagrams show a message as `Debug` prints it.
    type Message: Clone + Debug;
    type Stored: Clone;

    fn start(context: Context<Self>, stored: Option<Self::Stored>) -> Self;
    fn request(&mut self, request: Request);
    fn state(&self) -> Json;
    fn receive(&mut self, from: &str, message: Self::Message);
    fn timeout(&mut self, _timer: &str) {}
    /// Lets one tick pass, with the option `tick`.
    fn tick(&mut self) {}
    /// Tells the node of a broken connection, with the option `connections`.
    fn disconnected(&mut self, _peer: &str) {}
}

/// A client's request: an action of the spec, or "read".
pub struct Request {
    pub id: u64,
    pub action: String,
    pub arguments: Json,
}

/// The network, disk, clock and clients of one node, from its start to its crash.
pub struct Context<N: Node> {
    pub name: String,
    pub nodes: Vec<String>,
    pub peers: Vec<String>,
    pub parameters: Json,
    pub flaws: Vec<String>,
    /// A folder of its own, whose files survive a crash.
    pub folder: PathBuf,
    seed: Cell<u64>,
    shared: Rc<Shared<N>>,
}

impl<N: Node> Context<N> {
    /// The node's clock, in milliseconds.
    pub fn now(&self) -> u64 {
        self.shared.now.get()
    }

    pub fn send(&self, to: &str, message: N::Message) {
        let mut messages = self.shared.messages.borrow_mut();
        let label = format!("{message:?} #{}", messages.len());
        messages.push(message);
        let outgoing = object! { "to": to, "message": label };
        self.reaction().send.push(outgoing);
    }

    /// Replaces the value that survives a crash.
    pub fn store(&self, value: N::Stored) {
        let mut stored = self.shared.stored.borrow_mut();
        self.reaction().send.push(object! { "store": stored.len() });
        stored.push(value);
    }

    /// Starts or restarts a timer.
    pub fn set_timer(&self, timer: &str, milliseconds: u64) {
        self.reaction()
            .timers
            .insert(timer.into(), Some(milliseconds));
    }

    pub fn cancel_timer(&self, timer: &str) {
        self.reaction().timers.insert(timer.into(), None);
    }

    /// Begins work that may take time, such as a write. `then` gets the node when it has ended.
    pub fn work(&self, then: impl FnOnce(&mut N) + 'static) {
        let mut work = self.shared.work.borrow_mut();
        work.push(Some(Box::new(then)));
        self.reaction().work.push(work.len().into());
    }

    /// Tells a client that its request has succeeded.
    pub fn answer(&self, id: u64, value: impl Into<Json>) {
        let answer = object! { "id": id, "value": value };
        self.reaction().answers.push(answer);
    }

    /// Tells a client that its request will never take effect. In doubt, do not answer.
    pub fn refuse(&self, id: u64) {
        let answer = object! { "id": id, "refused": true };
        self.reaction().answers.push(answer);
    }

    /// Returns a number below `limit`. It follows the run's seed, so the run can be repeated.
    pub fn random(&self, limit: u64) -> u64 {
        let product = self.seed.get().wrapping_mul(6364136223846793005);
        self.seed.set(product.wrapping_add(1));
        ((u128::from(product) * u128::from(limit)) >> 64) as u64
    }

    fn reaction(&self) -> RefMut<'_, Reaction> {
        self.shared.reaction.borrow_mut()
    }
}

/// Runs nodes until the input ends. A panic in a node is reported as a finding.
pub fn serve<N: Node>(options: Json) -> io::Result<()> {
    let mut cluster = Cluster::<N>::new(Json::Null);
    for line in lines::open()? {
        let event = Json::parse(&line?).ok_or(io::ErrorKind::InvalidData)?;
        let reply = match text(&event["type"]) {
            "hello" => object! { "version": 1, "mode": "nodes", "options": options.clone() },
            "reset" => {
                cluster = Cluster::new(event);
                object! {}
            }
            _ => lines::catching(|| cluster.react(&event))
                .unwrap_or_else(|cause| object! { "panic": cause }),
        };
        lines::send(reply);
    }
    Ok(())
}

#[derive(Default)]
struct Reaction {
    send: Vec<Json>,
    timers: BTreeMap<String, Option<u64>>,
    answers: Vec<Json>,
    work: Vec<Json>,
}

type Continuation<N> = Box<dyn FnOnce(&mut N)>;

struct Shared<N: Node> {
    now: Cell<u64>,
    reaction: RefCell<Reaction>,
    messages: RefCell<Vec<N::Message>>,
    stored: RefCell<Vec<N::Stored>>,
    work: RefCell<Vec<Option<Continuation<N>>>>,
}

struct Cluster<N: Node> {
    setup: Json,
    running: BTreeMap<String, N>,
    shared: Rc<Shared<N>>,
}

impl<N: Node> Cluster<N> {
    fn new(setup: Json) -> Self {
        Self {
            setup,
            running: BTreeMap::new(),
            shared: Rc::new(Shared {
                now: Cell::default(),
                reaction: RefCell::default(),
                messages: RefCell::default(),
                stored: RefCell::default(),
                work: RefCell::default(),
            }),
        }
    }

    fn react(&mut self, event: &Json) -> Json {
        let name = text(&event["node"]);
        let kind = text(&event["type"]);
        self.shared.now.set(number(&event["now"]));
        if kind == "crash" {
            self.running.remove(name);
            self.shared.reaction.take(); // A crash leaves no time for what `Drop` sends or stores.
            return object! {};
        }
        if kind == "start" {
            self.start(name, event);
        }
        let node = self.running.get_mut(name).expect("a running node");
        match kind {
            "request" => node.request(Request {
                id: number(&event["id"]),
                action: text(&event["action"]).to_owned(),
                arguments: event["arguments"].clone(),
            }),
            "deliver" => {
                let (_, position) = text(&event["message"]).rsplit_once('#').expect("a label");
                let position: usize = position.parse().expect("the number of a message");
                let message = self.shared.messages.borrow()[position].clone();
                node.receive(text(&event["from"]), message);
            }
            "timeout" => node.timeout(text(&event["timer"])),
            "tick" => node.tick(),
            "disconnect" => node.disconnected(text(&event["peer"])),
            "done" => {
                let position = number(&event["work"]) as usize - 1;
                let then = self.shared.work.borrow_mut()[position].take();
                then.expect("work that is under way")(node);
            }
            _ => {}
        }
        let reaction = self.shared.reaction.take();
        object! {
            "state": node.state(),
            "send": reaction.send,
            "timers": reaction.timers,
            "answers": reaction.answers,
            "work": reaction.work,
        }
    }

    fn start(&mut self, name: &str, event: &Json) {
        let nodes = texts(&self.setup["nodes"]);
        let context = Context {
            name: name.to_owned(),
            peers: nodes.iter().filter(|&node| node != name).cloned().collect(),
            nodes,
            parameters: self.setup["parameters"].clone(),
            flaws: texts(&self.setup["flaws"]),
            folder: text(&event["folder"]).into(),
            seed: Cell::new(number(&event["seed"])),
            shared: Rc::clone(&self.shared),
        };
        let stored = event["stored"]
            .as_u64()
            .map(|position| self.shared.stored.borrow()[position as usize].clone());
        self.running.insert(name.into(), N::start(context, stored));
    }
}

fn number(value: &Json) -> u64 {
    value.as_u64().expect("a whole number")
}

fn text(value: &Json) -> &str {
    value.as_str().expect("a string")
}

fn texts(value: &Json) -> Vec<String> {
    let items = value.as_array().expect("an array");
    items.iter().map(|item| text(item).to_owned()).collect()
}
