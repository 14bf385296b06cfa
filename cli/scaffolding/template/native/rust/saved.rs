//! Replays saved runs, and has Quorate run its campaign. Keep this file as it is.

use std::io::{self, ErrorKind, Write};
use std::path::Path;
use std::process::{self, Command, Stdio};
use std::{env, fs};

use serde_json::{json, Value};

use super::super::{CAMPAIGN, RUNS};
use super::{ignore, lines, serve, within, Player, Steps};

const ONLY: &str = "only the saved runs were tested, since Quorate is not installed or is off";
const LEAVES: &str = "the code may have chosen a state from which this run does not go on";
const MISSING: &str = "Quorate is not on the PATH, but CI is set. \
    Install it, or set QUORATE to the empty string to test only the saved runs";

/// Has Quorate run its campaign. If Quorate has started this process, takes its steps instead.
pub fn campaign<G: Steps>() {
    if env::var_os(lines::CHANNEL).is_some() {
        return serve::<G>().expect("lines of JSON");
    }
    let named = env::var_os("QUORATE");
    if matches!(&named, Some(name) if name.is_empty()) {
        return say(ONLY);
    }
    let mut process = Command::new(named.clone().unwrap_or_else(|| "quorate".into()));
    match process.args(CAMPAIGN).stderr(Stdio::inherit()).output() {
        Err(error) if error.kind() == ErrorKind::NotFound && named.is_none() => {
            let is_pipeline = !env::var_os("CI").unwrap_or_default().is_empty();
            assert!(!is_pipeline, "{MISSING}");
            say(ONLY);
        }
        ran => {
            let ran = ran.expect("that quorate runs");
            let output = String::from_utf8_lossy(&ran.stdout);
            assert!(ran.status.success(), "quorate: {}\n{output}", ran.status);
            say(&output);
        }
    }
}

/// Replays the saved run with a name.
pub fn replay<G: Steps>(name: &str) {
    let saved: Value = serde_json::from_slice(&fs::read(RUNS).expect(RUNS)).expect(RUNS);
    let run = items(&saved["runs"]).iter().find(|run| run["name"] == name);
    let run = run.expect("a saved run");
    println!("{}", text(&run["note"]));
    let folder = env::temp_dir().join(format!(
        "quorate-{}-{}",
        process::id(),
        RUNS.replace('/', "-")
    ));
    let folder = folder.with_extension(name);
    for first in 0.. {
        let is_taken = take::<G>(run, &folder, first);
        let _ = fs::remove_dir_all(&folder); // It exists only if the glue has asked for it.
        if is_taken {
            break;
        }
    }
}

/// Takes the code through a run. Returns false if the code declines the first state with that
/// number, and there is a further one.
///
/// A line's `outcomes` are the states that the spec allows after it, of which the first is the
/// planned one. Each comes `from` some outcomes of the previous line. The spec may have `more`.
/// For each outcome of the previous line, `told` has the spec's states that the glue gets.
fn take<G: Steps>(run: &Value, folder: &Path, first: usize) -> bool {
    let name = text(&run["name"]);
    let mut player = Player::<G>::new();
    let mut planned = json!({});
    let mut shown = Value::Null;
    let mut possible = vec![0]; // the outcomes that fit all that the glue has shown
    for line in items(&run["lines"]) {
        let mut line = line.clone();
        let outcomes = outcomes_of(&line);
        if line["type"] == "close" {
            possible = vec![0];
        }
        let is_stuck = |source: &usize| !outcomes.iter().any(|x| comes_from(x, &[*source]));
        if possible.iter().any(is_stuck) {
            say(&format!("{name}: {LEAVES}"));
            break;
        }
        let is_begin = line["type"] == "begin";
        if is_begin {
            line["state"] = outcomes[first]["state"].clone();
        }
        line = updated(&line, &line["told"][possible[0]]);
        line["folder"] = json!(folder);
        print!("{}", text(&line["text"]));
        let hang = format!("{name}: the code hangs at {}", text(&line["text"]));
        let late = move || {
            say(&hang);
            process::exit(101);
        };
        let mut answer = within(10.0, || player.handle(&line), late.clone());
        for seconds in line["further"].as_array().into_iter().flatten() {
            if answer["state"] == shown {
                let further = updated(&line, &json!({ "seconds": seconds }));
                answer = within(10.0, || player.handle(&further), late.clone());
            }
        }
        shown = answer["state"].clone();
        let is_refused = answer["refuse"].is_string();
        if is_refused && is_begin && first + 1 < outcomes.len() {
            return false;
        }
        if is_refused && line["forbidden"] == true {
            answer = player.handle(&json!({ "type": "project" }));
        }
        planned = updated(&planned, &line["changes"]);
        let problem_with = |number: usize| {
            let expected = updated(&planned, &outcomes[number]["differs"]);
            difference(&outcomes[number], &answer, &expected, is_begin)
        };
        let mut reached: Vec<usize> = (0..outcomes.len()).collect();
        reached.retain(|number| comes_from(&outcomes[*number], &possible));
        possible = reached.clone();
        possible.retain(|number| problem_with(*number).is_none());
        if possible.is_empty() {
            let may_be_unlisted = line["more"] == true && (is_begin || !is_refused);
            let problem = problem_with(reached[0]).unwrap_or_default();
            assert!(may_be_unlisted, "{problem}");
            say(&format!("{name}: {LEAVES}"));
            break;
        }
    }
    true
}

fn outcomes_of(line: &Value) -> Vec<Value> {
    match line["outcomes"].as_array() {
        Some(outcomes) => outcomes.clone(),
        None => vec![updated(line, &json!({ "from": [0] }))],
    }
}

fn comes_from(outcome: &Value, sources: &[usize]) -> bool {
    let from = items(&outcome["from"]);
    sources.iter().any(|source| from.contains(&json!(source)))
}

fn updated(object: &Value, changes: &Value) -> Value {
    let mut object = object.clone();
    for (name, value) in changes.as_object().into_iter().flatten() {
        object[name] = value.clone();
    }
    object
}

fn difference(outcome: &Value, answer: &Value, expected: &Value, is_begin: bool) -> Option<String> {
    if let Some(refusal) = answer.get("refuse") {
        return Some(format!("the code refuses: {refusal}"));
    }
    let result = &answer["result"];
    if let Some(want) = outcome.get("result").filter(|want| !fits(result, want)) {
        return Some(format!("the code returns {result}, but the spec {want}"));
    }
    let state = answer["state"].as_object().cloned().unwrap_or_default();
    if is_begin && state.values().all(|x| *x == ignore()) {
        return Some("the glue shows no variable".into());
    }
    state.iter().find_map(|(name, shown)| {
        let want = expected.get(name).expect("a variable of the spec");
        let problem = || format!("{name} is {shown} in the code, but {want} in the spec");
        (!fits(shown, want)).then(problem)
    })
}

/// True if a value is a way to write the spec's. "#any" lists spellings, and "#set" elements.
fn fits(shown: &Value, want: &Value) -> bool {
    if shown.get("#ignore").is_some() {
        return true;
    }
    if let Some(spellings) = want.get("#any") {
        return items(spellings).iter().any(|x| fits(shown, x));
    }
    match (shown, want, want.get("#set").map(items)) {
        (Value::Array(shown), _, Some(elements)) => {
            shown.iter().all(|x| elements.iter().any(|y| fits(x, y)))
                && elements.iter().all(|y| shown.iter().any(|x| fits(x, y)))
        }
        (Value::Array(shown), Value::Array(want), _) => {
            shown.len() == want.len() && shown.iter().zip(want).all(|(x, y)| fits(x, y))
        }
        // A sequence is a function on 1..n.
        (Value::Object(_), Value::Array(want), _) => {
            let numbered = (1..).map(|at: usize| at.to_string()).zip(want.clone());
            fits(shown, &Value::Object(numbered.collect()))
        }
        (Value::Object(shown), Value::Object(want), None) => {
            let has = |(name, y)| matches!(shown.get::<String>(name), Some(x) if fits(x, y));
            shown.len() == want.len() && want.iter().all(has)
        }
        _ => shown == want,
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().expect("a list")
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Writes past the test runner, which would hide the text.
fn say(text: &str) {
    let _ = writeln!(io::stderr(), "{text}");
}
