#[path = "../quorate/names/actions.rs"]
mod spec;

use crate::Registry;
use spec::*;
use std::{collections::BTreeMap, sync::Arc};

#[derive(Clone)]
struct Glue(Option<Arc<Registry>>);

impl Steps for Glue {
    fn start(run: &Run) -> Outcome<Self> {
        Ok(Self(Some(Arc::new(Registry::open(&run.folder("data"))?))))
    }

    fn apply(&mut self, run: &Run, action: Action) -> Outcome {
        let registry = self.0.as_ref().ok_or("down");
        match action {
            Action::Register { n, u } => registry?.register(&n, &u)?,
            Action::Release { n, u } => registry?.release(&n, &u)?,
            Action::Compact => registry?.compact()?,
            Action::Crash => self.0 = None,
            Action::Recover => *self = Self::start(run)?,
        }
        Ok(())
    }

    fn project(&self, run: &Run) -> Value {
        let owners = match &self.0 {
            Some(registry) => registry.inner.lock().unwrap().owners.clone(),
            None => return json!({ "up": false }),
        };
        let names = run.constants.name.iter();
        let owner: BTreeMap<_, _> = names.map(|n| (n, owners.get(n))).collect();
        json!({ "up": true, "owner": owner })
    }

    fn options() -> Options<Self> {
        Options::default().concurrent()
    }
}
