// A lesson's task and report, and the marks on the list of lessons.
import { hasUnsavedWork, readEntries } from "./answers.mjs";
import { keepPlace, mountView, places } from "./figure.mjs";
import { hasPython, LiveOffer, startCachedPython } from "./offer.mjs";

const SCROLL_PAUSE_MS = 100;
const lessonBlocks = [...document.querySelectorAll(".lesson main > *")];

// Figures and the task are shorter after a reload, so the browser would scroll too far.
function resumeReading() {
  const resume = () => lessonBlocks[history.state?.reading]?.scrollIntoView({ block: "center" });
  history.scrollRestoration = "manual";
  addEventListener("popstate", resume);
  resume();
  const reachesMiddle = (block) => block.getBoundingClientRect().bottom > innerHeight / 2;
  const keepReading = () =>
    keepPlace("reading", scrollY ? lessonBlocks.findIndex(reachesMiddle) : 0);
  // Browsers limit how often the history may change, so this waits for a pause in the scrolling.
  let timer;
  addEventListener("scroll", () => {
    clearTimeout(timer);
    timer = setTimeout(keepReading, SCROLL_PAUSE_MS);
  });
  keepReading();
}

function offerReport(box) {
  let opening = null;
  const show = async ({ cluster, renderReport }) => {
    const model = await cluster.open("report", { lesson: box.dataset.lesson });
    const el = box.querySelector(".view"),
      hadFocus = offer.hasFocus;
    el.replaceChildren();
    renderReport({ model, el });
    if (hadFocus) el.querySelector("button").focus();
  };
  const open = (python) =>
    (opening ??= show(python).catch((error) => {
      opening = null;
      throw error;
    }));
  const why = "Python makes the file with your work.";
  const offer = new LiveOffer(box, { why, stage: "Collecting your work…", open });
  box.querySelector("button").onclick = ({ target }) => offer.begin(target);
  return open;
}

async function offerTask(box, openReport) {
  const start = box.querySelector("button"),
    passed = readEntries()[box.id]?.passed;
  const open = async (python) => {
    const values = { name: box.id, tab: box.dataset.tab, width: box.clientWidth };
    await openReport(python);
    const model = await python.cluster.open("task", values),
      hadFocus = offer.hasFocus;
    box.classList.add("live");
    mountView(model, box.querySelector(".view"));
    keepPlace(box.id, { isOpen: true });
    if (hadFocus) box.querySelector(".kl").focus({ preventScroll: true });
    if (!hadFocus && lessonBlocks[places.reading] !== box) return;
    box.scrollIntoView();
    keepPlace("reading", lessonBlocks.indexOf(box));
  };
  const why = "The task needs a live cluster.";
  const offer = new LiveOffer(box, { why, stage: "Setting up the task…", open });
  start.onclick = () => {
    navigator.storage?.persist?.().catch(() => {});
    offer.begin(start);
  };
  if (passed !== undefined)
    start.textContent = passed ? "✓ Solved. Open it again" : "Continue the task";
  if (places[box.id]?.isOpen && (await hasPython())) offer.begin();
}

// A link to a folded manifest unfolds it.
function unfoldTarget({ target }) {
  const link = target.closest("a[href^='#']");
  if (link)
    document.getElementById(link.hash.slice(1))?.closest("details")?.setAttribute("open", "");
}

export function startLesson() {
  addEventListener("pageshow", resumeReading, { once: true });
  addEventListener("click", unfoldTarget);
  addEventListener("beforeunload", (event) => hasUnsavedWork() && event.preventDefault());
  // Following a link within the page begins a new entry in the history.
  addEventListener("hashchange", () => history.replaceState(places, ""));
  const openReport = offerReport(document.getElementById("your-work"));
  for (const box of document.querySelectorAll("aside.task")) offerTask(box, openReport);
  startCachedPython();
}

export function markLessons() {
  const entries = readEntries();
  for (const mark of document.querySelectorAll("[data-experiments]")) {
    const names = mark.dataset.experiments.split(" ");
    const count = names.filter((name) => entries[name]?.key).length;
    const parts = [
      entries[mark.dataset.task]?.passed && "✓ Task solved",
      count && `${count} of ${names.length} questions answered`,
    ];
    mark.textContent = parts.filter(Boolean).join(" · ");
  }
}
