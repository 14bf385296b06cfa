//! One lease, which a reaper ends. The variable MISTAKE plants a mistake.
#![forbid(unsafe_code)]

use std::io::{self, Error, ErrorKind};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::fs::{self, File};
use tokio::sync::Mutex;
use tokio::time::{sleep, Instant};

const LAPSED: &str = "lapsed";
const HOUR: Duration = Duration::from_secs(3600);

fn has(mistake: &str) -> bool {
    std::env::var("MISTAKE").as_deref() == Ok(mistake)
}

fn is_held(value: &str) -> bool {
    !value.is_empty() && value != LAPSED
}

pub struct Lease {
    folder: PathBuf,
    /// The holder or why there is none, and the deadline.
    state: Mutex<(String, Instant)>,
}

impl Lease {
    pub async fn open(folder: PathBuf) -> Arc<Self> {
        let value = fs::read_to_string(folder.join("lease")).await;
        let value = value.unwrap_or_default();
        let has_reaper = !(has("no_reaper_after_restart") && is_held(&value));
        let state = Mutex::new((value, Instant::now() + HOUR));
        let lease = Arc::new(Self { folder, state });
        if has_reaper {
            tokio::spawn(Arc::clone(&lease).reap());
        }
        lease
    }

    pub async fn acquire(&self, client: String) -> io::Result<()> {
        sleep(Duration::from_millis(5)).await; // as a batch of requests would
        let mut state = self.state.lock().await;
        if is_held(&state.0) {
            return Err(Error::from(ErrorKind::AlreadyExists));
        }
        *state = (self.store(&client).await?, Instant::now() + HOUR);
        Ok(())
    }

    pub async fn release(&self, client: String) -> io::Result<()> {
        let mut state = self.state.lock().await;
        if state.0 != client {
            return Err(Error::from(ErrorKind::PermissionDenied));
        }
        state.0 = self.store("").await?;
        Ok(())
    }

    async fn reap(self: Arc<Self>) -> io::Result<()> {
        loop {
            sleep(Duration::from_secs(60)).await;
            let seems_held = has("looks_before_its_turn") && self.state.try_lock().is_err();
            let mut state = self.state.lock().await;
            if !(seems_held || is_held(&state.0)) || Instant::now() < state.1 {
                continue;
            }
            if has("reaps_unlocked") {
                drop(state);
                let value = self.store(LAPSED).await?;
                self.state.lock().await.0 = value;
            } else {
                state.0 = self.store(LAPSED).await?;
            }
        }
    }

    async fn store(&self, value: &str) -> io::Result<String> {
        let draft = self.folder.join(format!("draft-{value}"));
        fs::write(&draft, value).await?;
        if !(has("reaper_does_not_sync") && value == LAPSED) {
            File::open(&draft).await?.sync_all().await?;
        }
        fs::rename(draft, self.folder.join("lease")).await?;
        File::open(&self.folder).await?.sync_all().await?;
        Ok(value.into())
    }
}
