#[rustfmt::skip]
#[path = "../quorate/clock.rs"]
mod clock;
#[path = "../quorate/lease/actions.rs"]
mod spec;

use super::{Lease, LAPSED};
use clock::Node;
use spec::*;
use std::sync::{Arc, RwLock};

#[derive(Clone)]
struct Glue {
    node: Node,
    lease: Arc<RwLock<Arc<Lease>>>,
}

impl Steps for Glue {
    fn start(run: &Run) -> Outcome<Self> {
        let node = Node::default();
        let lease = Arc::new(RwLock::new(node.block_on(Lease::open(run.folder("data")))));
        Ok(Self { node, lease })
    }

    fn apply(&mut self, run: &Run, action: Action) -> Outcome {
        let lease = self.lease.read()?.clone();
        match action {
            Action::Acquire { c } => self.node.block_on(lease.acquire(c))?,
            Action::Release { c } => self.node.block_on(lease.release(c))?,
            Action::Restart => {
                self.node.crash();
                *self.lease.write()? = self.node.block_on(Lease::open(run.folder("data")));
            }
        }
        Ok(())
    }

    fn project(&self, _run: &Run) -> Value {
        let value = self.lease.read().unwrap().state.blocking_lock().0.clone();
        let lapsed = value == LAPSED;
        json!({ "holder": if lapsed { "" } else { &value }, "lapsed": lapsed })
    }

    fn options() -> Options<Self> {
        let options = Options::<Self>::default().concurrent();
        options.clock(|glue, time| glue.node.run_timers(time))
    }
}
