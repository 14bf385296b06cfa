//! Runs code on tokio's paused clock. This file fits any spec: keep it as it is.
//!
//! A paused runtime leaps to its next timer whenever it is idle, unless a blocking task is under
//! way. So such a task, a `Hold`, keeps the time still between calls and while a call is running.

#![allow(dead_code)] // Few tests use all of this.

use std::future::Future;
use std::sync::{mpsc, Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use tokio::time::sleep;

const SOUND: &str = "a sound lock";
const TICK: Duration = Duration::from_millis(1);
/// A call may wait for a real thread. So for this long, the clock is no faster than the real one.
const PATIENCE: Duration = Duration::from_secs(1);

/// A runtime whose timers fire only when Quorate lets time pass, or when a call waits for them.
/// Clones share it. Only `tokio::time` is paused, and not `std::time`.
#[derive(Clone, Default)]
pub struct Node(Arc<Mutex<Runtime>>, Arc<Mutex<()>>);

impl Node {
    /// Calls the code. The call has a thread of its own, so steps can overlap as in production.
    pub fn block_on<T>(&self, call: impl Future<Output = T>) -> T {
        self.run(call, PATIENCE)
    }

    fn run<T>(&self, call: impl Future<Output = T>, patience: Duration) -> T {
        let began = Instant::now();
        let (sender, holds) = mpsc::channel();
        let handle = self.0.lock().expect(SOUND).handle.clone();
        let sender = Mutex::new(sender);
        let _context = handle.enter();
        let handle = handle.clone();
        let waker = Waker::from(Arc::new(Caller { handle, sender }));
        waker.wake_by_ref();
        self.0.lock().expect(SOUND).begin_call();
        let mut call = Box::pin(call);
        let mut tick = Box::pin(sleep(TICK));
        let mut context = Context::from_waker(&waker);
        for _hold in holds {
            if let Poll::Ready(result) = call.as_mut().poll(&mut context) {
                self.0.lock().expect(SOUND).end_call();
                return result;
            }
            while began.elapsed() < patience && tick.as_mut().poll(&mut context).is_ready() {
                thread::sleep(TICK);
                tick.set(sleep(TICK));
            }
        }
        unreachable!("the waker keeps the channel open")
    }

    /// Lets time pass until the tasks have come to rest, which takes a millisecond at least.
    /// The times of two steps add up.
    pub fn advance(&self, time: Duration) {
        let _turn = self.1.lock().expect(SOUND);
        self.run(async { sleep(time.max(TICK)).await }, Duration::ZERO);
    }

    /// The same for the option `clock`. Beside a call, which Quorate may be holding in a blocking
    /// task, the clock leaps.
    pub fn run_timers(&self, mut time: Duration) {
        let runtime = self.0.lock().expect(SOUND);
        if runtime.calls > 0 {
            runtime.handle.spawn(tokio::time::advance(time));
            time = Duration::ZERO;
        }
        drop(runtime);
        self.advance(time);
    }

    /// Drops all tasks without a shutdown. Later calls get a new runtime, with a new clock.
    pub fn crash(&self) {
        assert!(Handle::try_current().is_err(), "crash outside `block_on`");
        *self.0.lock().expect(SOUND) = Runtime::default();
    }
}

struct Runtime {
    handle: Handle,
    calls: usize,
    between_calls: Option<Hold>,
    thread: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

impl Runtime {
    fn begin_call(&mut self) {
        self.calls += 1;
        self.between_calls = None;
    }

    fn end_call(&mut self) {
        self.calls -= 1;
        if self.calls == 0 {
            self.between_calls = Some(Hold::new(&self.handle));
        }
    }
}

impl Default for Runtime {
    fn default() -> Self {
        let mut builder = Builder::new_current_thread();
        let runtime = builder.enable_all().start_paused(true).build();
        let runtime = runtime.expect("a new runtime");
        let handle = runtime.handle().clone();
        let between_calls = Some(Hold::new(&handle));
        let (stop, stopped) = oneshot::channel();
        let thread = thread::spawn(move || {
            let _ = runtime.block_on(stopped);
            runtime.shutdown_timeout(Duration::from_secs(1));
        });
        Self {
            handle,
            calls: 0,
            between_calls,
            thread: Some((stop, thread)),
        }
    }
}

impl Drop for Runtime {
    /// The runtime is told to stop before the hold ends, or else timers would fire.
    fn drop(&mut self) {
        let (stop, thread) = self.thread.take().expect("a thread");
        drop(stop);
        self.between_calls = None;
        let _ = thread.join();
    }
}

/// Keeps the time still until it is dropped.
struct Hold(mpsc::Sender<()>);

impl Hold {
    fn new(handle: &Handle) -> Self {
        let (sender, ended) = mpsc::channel();
        handle.spawn_blocking(move || ended.recv());
        Self(sender)
    }
}

/// Wakes a call. It takes the hold at once, so that no time passes before the call runs.
struct Caller {
    handle: Handle,
    sender: Mutex<mpsc::Sender<Hold>>,
}

impl Wake for Caller {
    fn wake(self: Arc<Self>) {
        let hold = Hold::new(&self.handle);
        let _ = self.sender.lock().expect(SOUND).send(hold);
    }
}
