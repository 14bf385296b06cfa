//! The registry of `examples/names`. The variable MISTAKE switches one mistake on.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

fn has(mistake: &str) -> bool {
    std::env::var("MISTAKE").as_deref() == Ok(mistake)
}

struct Inner {
    log: BufWriter<File>,
    owners: BTreeMap<String, String>,
}

pub struct Registry {
    folder: PathBuf,
    inner: Mutex<Inner>,
}

impl Registry {
    pub fn open(folder: &Path) -> io::Result<Self> {
        let path = folder.join("log");
        let log = OpenOptions::new().create(true).append(true).open(&path)?;
        let data = fs::read_to_string(&path)?;
        let whole = &data[..data.rfind('\n').map_or(0, |at| at + 1)];
        log.set_len(whole.len() as u64)?;
        File::open(folder)?.sync_all()?;
        let mut owners = BTreeMap::new();
        for (name, user) in whole.lines().filter_map(|line| line.split_once(' ')) {
            set(&mut owners, name, user);
        }
        let log = BufWriter::new(log);
        let inner = Mutex::new(Inner { log, owners });
        let folder = folder.to_owned();
        Ok(Self { folder, inner })
    }

    pub fn register(&self, name: &str, user: &str) -> io::Result<()> {
        println!("{user} wants {name}");
        let mut inner = self.inner.lock().unwrap();
        if inner.owners.contains_key(name) && !has("guard") {
            return Err(ErrorKind::AlreadyExists.into());
        }
        if has("race") {
            drop(inner);
            fs::write(self.folder.join("audit"), user)?;
            inner = self.inner.lock().unwrap();
        }
        record(&mut inner, name, user)
    }

    pub fn release(&self, name: &str, user: &str) -> io::Result<()> {
        let mut inner = self.inner.lock().unwrap();
        if inner.owners.get(name).map(String::as_str) != Some(user) {
            return Err(ErrorKind::PermissionDenied.into());
        }
        assert!(!has("panic"), "no release"); // the panic
        if has("hang") {
            drop(self.inner.lock()); // the hang
        }
        record(&mut inner, name, "-")
    }

    pub fn compact(&self) -> io::Result<()> {
        let mut inner = self.inner.lock().unwrap();
        let mut log = BufWriter::new(File::create(self.folder.join("log.new"))?);
        for (name, user) in &inner.owners {
            writeln!(log, "{name} {user}")?;
        }
        log.flush()?;
        log.get_ref().sync_all()?;
        fs::rename(self.folder.join("log.new"), self.folder.join("log"))?;
        inner.log = log;
        File::open(&self.folder)?.sync_all()
    }
}

fn record(inner: &mut Inner, name: &str, user: &str) -> io::Result<()> {
    writeln!(inner.log, "{name} {user}")?;
    if !has("durability") {
        inner.log.flush()?;
    }
    inner.log.get_ref().sync_data()?;
    set(&mut inner.owners, name, user);
    Ok(())
}

fn set(owners: &mut BTreeMap<String, String>, name: &str, user: &str) {
    match user {
        "-" => owners.remove(name),
        _ => owners.insert(name.into(), user.into()),
    };
}
