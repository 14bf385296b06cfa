// `quorate explore`: the address holds the path, and the server says what the spec makes of it.

const $ = (id) => document.getElementById(id);
const moves = make("div", { class: "moves" });
const POLL = 500; // milliseconds
const MOST_BRANCHES = 100;
let branches = recalledBranches(); // the address and the text of each path that was left
let stepper = null;
let shown = null; // the address of the stepper's path
let version = null; // of the spec's files
let latest = 0; // the number of the last question: answers to earlier ones are dropped

/** The address of the current path, at a step or without one. */
function addressAt(number) {
  const pairs = location.hash.slice(1).split("&").filter((pair) => pair && !pair.startsWith("at="));
  return `#${[...pairs, ...(number === undefined ? [] : [`at=${number}`])].join("&")}`;
}

async function ask(kind, fields = {}) {
  const body = kind === "version" ? "" : `${location.hash.slice(1)}&${new URLSearchParams(fields)}`;
  try {
    return await (await fetch(kind, { method: "POST", body })).json();
  } catch {
    return { error: "The server does not answer: is `quorate explore` still running?", version: null };
  }
}

/** Show what the address says. The stepper is built anew if the path or the spec is another. */
async function show(anew = false) {
  const [number, path] = [++latest, addressAt()];
  const whole = anew || path !== shown;
  moves.setAttribute("aria-busy", "true");
  const answer = await ask("view", whole ? { whole: 1 } : {});
  if (number !== latest) return;
  if (!whole && !answer.error && answer.version !== version) return show(true);
  version = answer.version;
  if (whole || answer.error) $("error").textContent = answer.error ?? answer.note;
  if (answer.error) {
    shown = null;
    return;
  }
  const chose = moves.contains(document.activeElement);
  if (whole) build(answer, path);
  stepper.show(answer.at);
  const list = stepper.list.parentElement;
  if (whole) list.scrollTop = stepper.list.children[answer.at].offsetTop - list.clientHeight / 2;
  // The server has escaped all text, and the page's policy runs no other script.
  moves.innerHTML = answer.next;
  moves.removeAttribute("aria-busy");
  const [picture, here] = [".picture", ".graph .here circle"].map((one) => moves.querySelector(one));
  if (here) picture.scrollLeft = here.getBoundingClientRect().x - innerWidth / 2;
  if (chose) moves.querySelector("a")?.focus({ preventScroll: true });
}

function build(answer, path) {
  if (stepper?.last && shown !== null && !`${path}&`.startsWith(`${shown}&`)) remember();
  shown = path;
  document.title = `${answer.title} · Quorate`;
  $("title").textContent = answer.title;
  $("settings").textContent = answer.settings;
  $("goals").replaceChildren(...answer.goals.map(([name, text]) => make("option", { value: name }, text)));
  $("traces").hidden = !answer.traces.length;
  $("traces").lastChild.replaceChildren(...answer.traces.map(([name, href]) => make("li", {}, make("a", { href }, name))));
  $("walk").innerHTML = answer.run;
  stepper = new Stepper($("walk").querySelector("article"), { link: addressAt, onStep: () => show() });
  stepper.element.append(moves);
}

/** Keep a link to the path that another one replaces. */
function remember() {
  const href = `${shown}&at=${stepper.last}`;
  const asked = new URLSearchParams(shown.slice(1));
  const names = asked.getAll("step");
  // Steps that share their text have a digest in their name, and differ in what they write.
  const told = (step) => (/ #\w+$/.test(names[step.number - 1]) ? `${step.text} [${written(step)}]` : step.text);
  const written = (step) => step.changes.map((change) => `${change.variable}${change.keys[0] && `[${change.keys}]`}: ${change.added.join(", ") || `without ${change.removed}`}`).join("; ");
  const origin = [asked.get("trace"), Number(asked.get("start")) ? `first state ${Number(asked.get("start")) + 1}` : null];
  const text = [...origin.filter(Boolean), ...stepper.trace.steps.slice(1).map(told)].join(" → ");
  branches = [[href, text], ...branches.filter(([other]) => other !== href)].slice(0, MOST_BRANCHES);
  try {
    sessionStorage.setItem(location.pathname, JSON.stringify(branches));
  } catch {
    // Without storage, the list lasts as long as the page.
  }
  listBranches();
}

function recalledBranches() {
  try {
    return JSON.parse(sessionStorage.getItem(location.pathname)) ?? [];
  } catch {
    return [];
  }
}

function listBranches() {
  $("branches").hidden = !branches.length;
  $("branches").lastChild.replaceChildren(...branches.map(([href, text]) => make("li", {}, make("a", { href }, text))));
}

async function submit(event) {
  event.preventDefault();
  const form = event.target;
  $("told").textContent = form.id === "search" ? "Searching…" : "Saving…";
  const answer = await ask(form.id, new FormData(form, event.submitter));
  if (!answer.error) document.activeElement.blur(); // keys step again
  if (answer.link) history.pushState(null, "", answer.link);
  if (!answer.error) await show(true);
  $("told").textContent = answer.error ?? answer.told;
}

function onKey(event) {
  const choices = moves.hasAttribute("aria-busy") ? [] : [...moves.querySelectorAll(".choices a")];
  const chosen = choices.indexOf(document.activeElement);
  const focused = {
    n: choices[0],
    s: $("save").elements.text,
    "/": $("search").elements.text,
    ...(chosen < 0 ? {} : { ArrowDown: choices[chosen + 1], ArrowUp: choices[chosen - 1] }),
  }[event.key];
  if (focused) {
    event.preventDefault();
    focused.focus();
  } else if (/^[1-9]$/.test(event.key)) choices[event.key - 1]?.click();
  else stepper?.onKey(event);
}

async function watch() {
  const known = version;
  const answer = await ask("version");
  if (known === version && answer.version !== version) await show(true);
  setTimeout(watch, POLL);
}

window.addEventListener("hashchange", () => {
  $("told").textContent = "";
  show();
});
for (const form of [$("search"), $("save")]) {
  form.addEventListener("submit", submit);
  form.addEventListener("keydown", (event) => event.key === "Escape" && event.target.blur());
}
listenToKeys(onKey);
listBranches();
show().then(watch);
