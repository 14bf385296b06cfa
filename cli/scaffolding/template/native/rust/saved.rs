//! Replays saved runs, and has Quorate run its campaign. Keep this file as it is.

use std::io::{self, ErrorKind, Write};
use std::process::{self, Command, Stdio};
use std::{env, fs};

use serde_json::{json, Value};

use super::super::{CAMPAIGN, RUNS};
use super::{ignore, lines, serve, within, Player, Steps};

const ONLY: &str = "only the saved runs were tested, since Quorate is not installed or is off";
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
    let mut player = Player::<G>::new();
    let mut expected = json!({});
    for line in items(&run["lines"]) {
        let mut line = line.clone();
        line["folder"] = json!(folder);
        print!("{}", text(&line["text"]));
        let hang = format!("{name}: the code hangs at {}", text(&line["text"]));
        let late = move || {
            say(&hang);
            process::exit(101);
        };
        let mut answer = within(10.0, || player.handle(&line), late);
        if line["forbidden"] == true && answer["refuse"].is_string() {
            answer = player.handle(&json!({ "type": "project" }));
        }
        for (name, value) in line["changes"].as_object().into_iter().flatten() {
            expected[name] = value.clone();
        }
        compare(&line, &answer, &expected);
    }
    let _ = fs::remove_dir_all(folder); // It exists only if the glue has asked for it.
}

fn compare(line: &Value, answer: &Value, expected: &Value) {
    let refusal = &answer["refuse"];
    assert!(refusal.is_null(), "the code refuses: {refusal}");
    if let Some(want) = line.get("result") {
        let result = &answer["result"];
        assert!(
            fits(result, want),
            "the code returns {result}, but the spec {want}"
        );
    }
    let state = answer["state"].as_object().cloned().unwrap_or_default();
    let is_blind = line["type"] == "begin" && state.values().all(|x| *x == ignore());
    assert!(!is_blind, "the glue shows no variable");
    for (name, shown) in &state {
        let want = expected.get(name).expect("a variable of the spec");
        assert!(
            fits(shown, want),
            "{name} is {shown} in the code, but {want} in the spec"
        );
    }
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
