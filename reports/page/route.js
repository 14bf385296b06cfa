// Addresses: #MODEL, #MODEL/INSTANCE and #MODEL/INSTANCE/step-N; keys; the colour scheme.

const PAGES = [...document.querySelectorAll("main > section")];

/** Parse an address into the page, the article on it if it names one, and the step. */
function parseAddress(hash) {
  let wanted = decodeURIComponent(hash.replace(/^#/, ""));
  const found = wanted.match(/\/step-(\d+)$/);
  if (found) wanted = wanted.slice(0, found.index);
  const target = document.getElementById(wanted) ?? PAGES[0];
  const page = target.closest("main > section") ?? PAGES[0];
  return { target, page, step: found ? Number(found[1]) : null };
}

let current = null; // the stepper that keys are for

function follow() {
  const { target, page, step } = parseAddress(location.hash);
  for (const one of PAGES) hide(one, one !== page);
  for (const link of document.querySelectorAll("nav a")) {
    const here = link.hash === `#${page.id}`;
    if (here) link.setAttribute("aria-current", "page");
    else link.removeAttribute("aria-current");
    if (here) link.scrollIntoView({ block: "nearest" });
  }
  const article = target.closest("article.trace");
  for (const one of page.querySelectorAll("article.trace")) hide(one, one !== article);
  current = article ? stepperOf(article) : null;
  if (current && (step !== null || current.number < 0)) current.show(step ?? current.last);
  const place = article && step !== null && wasHere === article ? null : target;
  wasHere = article;
  if (place === page) window.scrollTo(0, 0);
  else place?.scrollIntoView({ block: "start" });
  document.title = `${page.dataset.title} · Quorate`;
}

let wasHere = null;

/** Out of sight, but found by the browser's own search where it can. */
function hide(node, hidden) {
  if (hidden) node.setAttribute("hidden", "until-found");
  else node.removeAttribute("hidden");
}

function showKeys() {
  document.getElementById("keys").showModal();
}

function onKey(event) {
  const typing = event.target.closest("input, textarea, select, dialog");
  if (typing || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === "?") {
    showKeys();
    return;
  }
  if (current === null) return;
  const within = current.element.contains(document.activeElement);
  const steps = {
    ArrowRight: current.number + 1,
    ArrowLeft: current.number - 1,
    Home: 0,
    End: current.last,
    ...(within ? { ArrowDown: current.number + 1, ArrowUp: current.number - 1 } : {}),
  };
  if (!(event.key in steps)) return;
  event.preventDefault();
  current.go(steps[event.key]);
  if (within && current.list.contains(document.activeElement)) {
    current.list.children[current.number].firstChild.focus({ preventScroll: true });
  }
}

function setUpScheme() {
  const choice = document.getElementById("scheme");
  let kept = null;
  try {
    kept = localStorage.getItem("quorate-scheme");
  } catch {
    // A page without storage of its own: the choice lasts as long as the page.
  }
  const apply = (scheme) => {
    if (scheme === "auto") delete document.documentElement.dataset.scheme;
    else document.documentElement.dataset.scheme = scheme;
  };
  if (kept) choice.value = kept;
  apply(choice.value);
  choice.addEventListener("change", () => {
    apply(choice.value);
    try {
      localStorage.setItem("quorate-scheme", choice.value);
    } catch {
      // As above.
    }
  });
}

document.documentElement.classList.add("scripted");
setUpScheme();
window.addEventListener("hashchange", follow);
document.addEventListener("keydown", onKey);
document.addEventListener("beforematch", (event) => {
  const found = event.target.closest("article.trace, main > section");
  if (found) location.hash = found.id;
});
follow();
