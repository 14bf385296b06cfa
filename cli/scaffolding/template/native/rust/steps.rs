//! Makes code take the steps of a spec. This file fits any spec: keep it as it is.
//!
//! Its parent module is the generated one, which has the spec's types.

#![allow(dead_code)] // Few tests use all of this.

#[path = "lines.rs"]
mod lines;
#[path = "saved.rs"]
pub mod saved;

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io, thread};

use serde::Deserialize;
use serde_json::{json, Value};

use super::{Action, Answer, Constants, WITH_STATES};

/// The reason for which the code does not take a step. The operator `?` makes one of any error.
pub struct Refusal(String);

impl<E: Debug> From<E> for Refusal {
    fn from(error: E) -> Self {
        Self(format!("{error:?}"))
    }
}

pub type Outcome<T = Answer> = Result<T, Refusal>;

/// Refuses a step unless a condition holds.
pub fn require(condition: bool) -> Outcome<()> {
    match condition {
        true => Ok(()),
        false => Err(Refusal("the code declines".into())),
    }
}

/// Stands for a variable, or a part of one, that the glue cannot see.
pub fn ignore() -> Value {
    json!({ "#ignore": true })
}

/// Makes the code take the steps of the spec. Each run gets a new value, which is dropped after it.
pub trait Steps: Sized + 'static {
    fn start(run: &Run) -> Outcome<Self>;
    fn apply(&mut self, run: &Run, action: Action) -> Outcome;
    /// Shows the code's state as the spec's variables. One that is left out is not compared.
    fn project(&self, run: &Run) -> Value;
    fn options() -> Options<Self> {
        Options::default()
    }
}

type Task = Box<dyn FnOnce(&Run, &Value, &AtomicUsize) -> Value + Send>;

/// The ways in which the code may be tested.
pub struct Options<G> {
    share: Option<fn(&G) -> Task>,
    advance: Option<fn(&G, Duration)>,
    trusted: BTreeMap<&'static str, &'static str>,
    keeps_power: bool,
    zeros: bool,
}

impl<G> Default for Options<G> {
    fn default() -> Self {
        Self {
            share: None,
            advance: None,
            trusted: BTreeMap::new(),
            keeps_power: false,
            zeros: false,
        }
    }
}

impl<G: Steps> Options<G> {
    /// Lets steps overlap. Each then runs on a clone of the glue, which must share all its state.
    pub fn concurrent(mut self) -> Self
    where
        G: Clone + Send,
    {
        self.share = Some(|glue| {
            let mut glue = glue.clone();
            Box::new(move |run, line, absent| applied(&mut glue, run, line, absent))
        });
        self
    }

    /// Has the code's timers tested. The function lets some time pass, which may be none, and
    /// returns once their work has come to rest. `clock.rs` does that for tokio.
    pub fn clock(mut self, advance: fn(&G, Duration)) -> Self {
        self.advance = Some(advance);
        self
    }

    /// Says why the code need not refuse an action that the spec forbids.
    pub fn trusted(mut self, action: &'static str, reason: &'static str) -> Self {
        self.trusted.insert(action, reason);
        self
    }

    /// Makes a crash end only the process, so that unsynced writes survive.
    pub fn keeps_power(mut self) -> Self {
        self.keeps_power = true;
        self
    }

    /// Lets a file end in zeros after a loss of power.
    pub fn zeros(mut self) -> Self {
        self.zeros = true;
        self
    }
}

/// One run of the code, from its first start to the end of the steps.
#[derive(Deserialize)]
pub struct Run {
    /// The spec's constants, which differ in larger runs.
    pub constants: Constants,
    /// The mistakes that the user has switched on.
    pub flaws: Vec<String>,
    /// The spec's first state.
    pub initial: Value,
    folder: PathBuf,
}

impl Run {
    /// Returns a folder whose files survive a crash, as far as they are synced. It is empty at
    /// first. With several nodes, give each the folder with its name in the spec.
    pub fn folder(&self, name: &str) -> PathBuf {
        let path = self.folder.join(name.replace('/', "-"));
        fs::create_dir_all(&path).expect("a new folder");
        path
    }
}

/// A step of the spec. Read `after` only to learn what it chooses, and never copy from it.
#[derive(Clone, Debug, Deserialize)]
pub struct Step {
    pub choices: Vec<Value>,
    pub before: Value,
    pub after: Value,
}

/// The number of steps under way whose messages Quorate wants to hear of.
static LAUNCHED: AtomicUsize = AtomicUsize::new(0);

/// Says that the code has just sent a message, after which no crash may undo the step.
pub fn sent() {
    if LAUNCHED.load(SeqCst) > 0 {
        lines::send(json!({ "sent": true }));
    }
}

/// Answers the lines of the mode "steps", from Quorate or from a saved run.
struct Player<G> {
    setup: Value,
    session: Option<(G, Arc<Run>)>,
}

impl<G: Steps> Player<G> {
    fn new() -> Self {
        Self {
            setup: json!({}),
            session: None,
        }
    }

    fn seconds(&self) -> f64 {
        self.setup["seconds"].as_f64().unwrap_or(10.0)
    }

    fn handle(&mut self, line: &Value) -> Value {
        let mut answer = json!({});
        match line["type"].as_str() {
            Some("start") => {
                self.session = None;
                self.setup = line.clone();
            }
            Some("begin") => {
                self.setup["initial"] = line["state"].clone();
                let run = Run::deserialize(&self.setup).expect(OUTDATED);
                match G::start(&run) {
                    Ok(glue) => self.session = Some((glue, Arc::new(run))),
                    Err(Refusal(reason)) => answer["refuse"] = reason.into(),
                }
            }
            Some("apply" | "advance") => {
                let (glue, run) = self.session.as_mut().expect("a run");
                answer = applied(glue, run, line, &AtomicUsize::new(1));
            }
            Some("close") => self.session = None,
            _ => {}
        }
        let needs_rest = line["type"] != "advance" && !line["id"].is_u64();
        let advance = G::options().advance.filter(|_| needs_rest);
        if let (Some((glue, _)), Some(advance)) = (&self.session, advance) {
            advance(glue, Duration::ZERO);
        }
        if line["type"] == "project" || (line["project"] == true && answer["refuse"].is_null()) {
            let (glue, run) = self.session.as_ref().expect("a run");
            answer["state"] = glue.project(run);
        }
        answer
    }

    /// Begins steps at the same moment, each in a thread.
    fn launch(&self, steps: &[Value], share: fn(&G) -> Task) {
        let absent = Arc::new(AtomicUsize::new(steps.len()));
        let (glue, run) = self.session.as_ref().expect("a run");
        for step in steps {
            let step = step.clone();
            let task = share(glue);
            let run = Arc::clone(run);
            let absent = Arc::clone(&absent);
            let seconds = self.seconds();
            thread::spawn(move || respond(&step, seconds, || task(&run, &step, &absent)));
        }
    }
}

const OUTDATED: &str = "the spec as at the last `quorate init --renew`";

/// Takes a step, once none of those that begin with it is `absent`.
fn applied<G: Steps>(glue: &mut G, run: &Run, line: &Value, absent: &AtomicUsize) -> Value {
    if line["type"] == "advance" {
        let advance = G::options().advance.expect("the option `clock`");
        let milliseconds = 1000.0 * line["seconds"].as_f64().expect("a time");
        await_others(absent);
        advance(glue, Duration::from_millis(milliseconds.round() as u64));
        return json!({});
    }
    let name = line["action"].as_str().expect("an action");
    let mut fields = line["arguments"].clone();
    if WITH_STATES.contains(&name) {
        fields["#step"] = line.clone();
    }
    fields["#action"] = name.into();
    let action = Action::deserialize(fields).expect(OUTDATED);
    await_others(absent);
    match glue.apply(run, action) {
        Ok(result) => json!({ "result": result }),
        Err(Refusal(reason)) => json!({ "refuse": reason }),
    }
}

/// It spins, so that the steps are on different cores when they begin.
fn await_others(absent: &AtomicUsize) {
    absent.fetch_sub(1, SeqCst);
    for spins in (0_u64..).take_while(|_| absent.load(SeqCst) > 0) {
        if spins > 100_000 {
            thread::yield_now();
        }
    }
}

fn serve<G: Steps>() -> io::Result<()> {
    let options = G::options();
    let mut player = Player::<G>::new();
    for text in lines::open()? {
        let line: Value = serde_json::from_str(&text?)?;
        match (line["steps"].as_array(), options.share) {
            _ if line["type"] == "hello" => lines::send(greeting(&options)),
            (Some(steps), Some(share)) => player.launch(steps, share),
            (None, Some(share)) if line["id"].is_u64() => player.launch(&[line], share),
            _ => respond(&line, player.seconds(), || player.handle(&line)),
        }
    }
    Ok(())
}

fn greeting<G>(options: &Options<G>) -> Value {
    json!({ "version": 1, "mode": "steps", "options": {
        "plain": true,
        "with_states": WITH_STATES,
        "concurrent": options.share.is_some(),
        "clock": options.advance.is_some(),
        "trusted": options.trusted,
        "power_loss": !options.keeps_power,
        "zeros": options.zeros,
    } })
}

/// Sends the answer to a line, which may be a panic or a hang.
fn respond(line: &Value, seconds: f64, work: impl FnOnce() -> Value) {
    let id = line["id"].clone();
    let launched = usize::from(id.is_u64());
    // Only unsafe code could get the stack of a thread that hangs, so a hang has no line.
    let late = move || lines::send(json!({ "hang": format!("no answer within {seconds} s") }));
    LAUNCHED.fetch_add(launched, SeqCst);
    let done = within(seconds, || lines::catching(work), late);
    LAUNCHED.fetch_sub(launched, SeqCst);
    let mut answer = done.unwrap_or_else(|text| json!({ "panic": text }));
    if id.is_u64() {
        answer["id"] = id;
    }
    lines::send(answer);
}

/// Counts ticks in place of seconds, so that a pause in a debugger is no hang.
fn within<T>(seconds: f64, work: impl FnOnce() -> T, late: impl FnOnce() + Send + 'static) -> T {
    let (_alive, ended) = mpsc::channel::<()>();
    thread::spawn(move || {
        let tick = || ended.recv_timeout(Duration::from_millis(100));
        let ticks = (10.0 * seconds).max(10.0) as usize;
        if (0..ticks).all(|_| tick() == Err(RecvTimeoutError::Timeout)) {
            late();
        }
    });
    work()
}
