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

const STEPPERS = new WeakMap();

/** The stepper of an article, made when it is first looked at. */
function stepperOf(article) {
  if (!STEPPERS.has(article)) STEPPERS.set(article, new Stepper(article));
  return STEPPERS.get(article);
}

let current = null; // the stepper that keys are for

/** Show what the address names. `scrolled` is where the reader was, on coming back to it. */
function follow(scrolled = null) {
  const { target, page, step } = parseAddress(location.hash);
  // A single protocol stands below the overview.
  for (const one of PAGES) hide(one, PAGES.length > 2 && one !== page);
  for (let fold = target.closest("details"); fold; fold = fold.parentElement.closest("details")) fold.open = true;
  const article = target.closest("article.trace");
  for (const one of document.querySelectorAll("article.trace")) hide(one, one !== article);
  current = article ? stepperOf(article) : null;
  if (current) current.show(step ?? 0);
  const place = article && step !== null && wasHere === article ? null : target;
  wasHere = article;
  if (scrolled !== null) window.scrollTo(0, scrolled);
  else if (place === page && (PAGES.length > 2 || page === PAGES[0])) window.scrollTo(0, 0);
  else place?.scrollIntoView({ block: "start" });
  document.title = page.dataset.title;
}

let wasHere = null;

/** Out of sight, but found by the browser's own search where it can. */
function hide(node, hidden) {
  if (hidden) node.setAttribute("hidden", "until-found");
  else node.removeAttribute("hidden");
}

/** Let each cell know its column, for screens on which the rows of a table are stacked. */
function labelCells(table) {
  const heads = [...(table.tHead?.rows[0].cells ?? [])].map((head) => head.textContent.trim());
  for (const cell of table.querySelectorAll(":scope > tbody > tr > td:not([colspan])")) cell.dataset.label = heads[cell.cellIndex] ?? "";
}

/** On paper every counterexample has its diagram, and all but the source is unfolded. */
function preparePrint() {
  for (const article of document.querySelectorAll("article.trace")) stepperOf(article);
  const folded = [...document.querySelectorAll("details:not([open], .listing)")];
  for (const one of folded) one.open = true;
  window.addEventListener("afterprint", () => folded.forEach((one) => (one.open = false)), { once: true });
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
window.addEventListener("hashchange", () => follow(history.state?.scrolled ?? null));
document.addEventListener("click", (event) => {
  const link = event.target.closest("a[href^='#']");
  if (!link) return;
  // The browser cannot restore the position itself: that part of the page is hidden when it tries.
  history.replaceState({ scrolled: scrollY }, "");
  if (link.hash === location.hash) follow(); // No event comes for that, but a fold may be closed again.
});
window.addEventListener("beforeprint", preparePrint);
document.querySelectorAll("table.data").forEach(labelCells);
listenToKeys((event) => current?.onKey(event));
document.addEventListener("beforematch", (event) => {
  const found = event.target.closest("article.trace, main > section");
  // A link into a hidden part has this event too, and its address must stay.
  if (found && !found.contains(parseAddress(location.hash).target)) location.hash = found.id;
});
follow();
