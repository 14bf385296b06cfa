#[path = "../quorate/names/actions.rs"]
mod spec;

use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

use serde_json::{json, Value};
use spec::quorate::{Options, Outcome, Run, Steps};
use spec::{Action, Constants};

use crate::Registry;

#[derive(Clone)]
struct Glue {
    folder: PathBuf,
    names: Vec<String>,
    registry: Option<Arc<Registry>>,
}

impl Steps for Glue {
    fn start(run: &Run, constants: Constants) -> Outcome<Self> {
        let folder = run.folder("data");
        Ok(Self {
            registry: Some(Arc::new(Registry::open(&folder)?)),
            folder,
            names: constants.name,
        })
    }

    fn apply(&mut self, action: Action) -> Outcome {
        let registry = self.registry.as_ref().ok_or("down");
        match action {
            Action::Register { n, u } => registry?.register(&n, &u)?,
            Action::Release { n, u } => registry?.release(&n, &u)?,
            Action::Compact => registry?.compact()?,
            Action::Crash => self.registry = None,
            Action::Recover => self.registry = Some(Arc::new(Registry::open(&self.folder)?)),
        }
        Ok(())
    }

    fn project(&self) -> Value {
        let owners = match &self.registry {
            Some(registry) => registry.inner.lock().unwrap().owners.clone(),
            None => return json!({ "up": false }),
        };
        let owner: BTreeMap<_, _> = self.names.iter().map(|n| (n, owners.get(n))).collect();
        json!({ "up": true, "owner": owner })
    }

    fn options() -> Options<Self> {
        Options::default().concurrent()
    }
}
