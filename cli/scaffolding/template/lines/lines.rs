//! Carries version 1 of Quorate's JSON lines. This file fits any spec: keep it as it is.

use std::env;
use std::fmt::Display;
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, Write};
use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::sync::Mutex;

/// Is set when Quorate has started this process. It names a folder with two pipes.
pub const CHANNEL: &str = "QUORATE_CHANNEL";

static OUTPUT: Mutex<Option<File>> = Mutex::new(None);
static FIRST_PANIC: Mutex<Option<String>> = Mutex::new(None);

/// Returns the lines from Quorate's pipes, so that the code may print, or else from the standard
/// input. From then on, `catching` hears of each panic, with its place.
pub fn open() -> io::Result<io::Lines<Box<dyn BufRead>>> {
    let print_panic = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        let text = info.to_string();
        FIRST_PANIC
            .lock()
            .expect("a sound lock")
            .get_or_insert(text);
        print_panic(info);
    }));
    let mut input: Box<dyn BufRead> = Box::new(BufReader::new(io::stdin()));
    if let Some(folder) = env::var_os(CHANNEL) {
        let folder = Path::new(&folder);
        input = Box::new(BufReader::new(File::open(folder.join("questions"))?));
        let answers = OpenOptions::new().write(true).open(folder.join("answers"));
        *OUTPUT.lock().expect("a sound lock") = Some(answers?);
    }
    Ok(input.lines())
}

pub fn send(answer: impl Display) {
    let line = format!("{answer}\n");
    match OUTPUT.lock().expect("a sound lock").as_mut() {
        Some(pipe) => pipe.write_all(line.as_bytes()).expect("an open pipe"),
        None => print!("{line}"),
    }
}

/// Does some work. If that or any other thread has panicked, returns the first such panic.
pub fn catching<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    let done = panic::catch_unwind(AssertUnwindSafe(work));
    match FIRST_PANIC.lock().expect("a sound lock").take() {
        Some(text) => Err(text.replacen(":\n", ": ", 1)),
        None => done.map_err(|_| "panicked".to_owned()),
    }
}
