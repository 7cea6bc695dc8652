// A lesson's task and report, and the marks on the list of lessons.
import { hasUnsavedWork, readEntries } from "./answers.mjs";
import { keepPlace, mountView, places } from "./figure.mjs";
import {
  hasPython,
  importLive,
  LIVE_SCRIPT,
  LiveOffer,
  pageAnswers,
  startCachedPython,
} from "./offer.mjs";
import { finishUpdate, keepOffline } from "./offline.mjs";

const SCROLL_PAUSE_MS = 100;
const RESTORED_EVENT = "kubelab-restored";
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

// Return a function that repeats its action only after a failure.
function untilSuccess(action) {
  let result = null;
  return (...values) =>
    (result ??= action(...values).catch((error) => {
      result = null;
      throw error;
    }));
}

// Saving needs no Python, so it is offered only once the reader has chosen a file to restore.
function offerReport(box) {
  const el = box.querySelector(".view");
  // A task's heading is replaced when it goes live.
  const headings = [...document.querySelectorAll("aside.task h3")];
  const tasks = headings.map((one) => [one.closest("aside").id, one.innerHTML]);
  let restoreFile;
  const prepareRestore = (restore) => {
    restoreFile = restore;
    offer.begin(el.querySelector(".klq-restore"));
  };
  const showButtons = untilSuccess(async () => {
    const { showWork } = await importLive();
    el.replaceChildren();
    const afterRestore = () => dispatchEvent(new Event(RESTORED_EVENT));
    return showWork(pageAnswers, { el, tasks, prepareRestore, afterRestore });
  });
  const openReport = untilSuccess(async ({ cluster }) => {
    const connect = await showButtons();
    connect(await cluster.open("report", { lesson: box.dataset.lesson }));
  });
  const open = async (python) => {
    await openReport(python);
    await restoreFile();
  };
  const why = "Restoring needs Python.";
  const offer = new LiveOffer(box, { why, stage: "Restoring your work…", open });
  const retry = el.querySelector("button");
  retry.onclick = () =>
    showButtons().catch(() => (retry.textContent = "Save could not be loaded. Try again"));
  retry.onclick();
  return openReport;
}

async function offerTask(box, openReport) {
  const start = box.querySelector("button");
  let closeView;
  const open = async (python) => {
    const values = { name: box.id, tab: box.dataset.tab, width: box.clientWidth };
    await openReport(python);
    const model = await python.cluster.open("task", values),
      hadFocus = offer.hasFocus;
    box.classList.add("live");
    closeView?.();
    closeView = mountView(model, box.querySelector(".view"));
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
  const labelStart = () => {
    const passed = readEntries()[box.id]?.passed;
    if (passed !== undefined)
      start.textContent = passed ? "✓ Solved. Open it again" : "Continue the task";
  };
  labelStart();
  addEventListener(RESTORED_EVENT, () => (closeView ? offer.begin() : labelStart()));
  if (places[box.id]?.isOpen && (await hasPython())) offer.begin();
}

function offerWorkbench(box) {
  const open = async ({ cluster }) => {
    const model = await cluster.open("workbench", { width: box.clientWidth }),
      hadFocus = offer.hasFocus;
    box.classList.add("live");
    mountView(model, box.querySelector(".view"));
    if (!hadFocus) return;
    box.querySelector(".kl").focus({ preventScroll: true });
    box.scrollIntoView();
  };
  const why = "The workbench needs a live cluster.";
  const offer = new LiveOffer(box, { why, stage: "Starting the cluster…", open });
  const start = box.querySelector("button");
  start.onclick = () => offer.begin(start);
  // The slides link here.
  if (location.hash === `#${box.id}`) addEventListener("pageshow", start.onclick, { once: true });
}

// A link to a folded manifest unfolds it.
function unfoldTarget({ target }) {
  const link = target.closest("a[href^='#']");
  if (link)
    document.getElementById(link.hash.slice(1))?.closest("details")?.setAttribute("open", "");
}

// Cache what the page has loaded, and its other recordings once the reader begins to work.
function keepLesson() {
  const updated = finishUpdate();
  const keep = (files) => updated.then(() => keepOffline(files));
  keep([location.href, "lessons/", LIVE_SCRIPT]);
  const loads = new PerformanceObserver((list) => keep(list.getEntries().map(({ name }) => name)));
  loads.observe({ type: "resource", buffered: true });
  const recordings = [...document.querySelectorAll("[data-steps]")].map(
    ({ dataset }) => new URL(dataset.steps, location).href,
  );
  for (const part of document.querySelectorAll(".player, aside.task"))
    part.addEventListener("click", () => keep(recordings), { once: true, capture: true });
}

export function startLesson() {
  addEventListener("pageshow", resumeReading, { once: true });
  addEventListener("click", unfoldTarget);
  addEventListener("beforeunload", (event) => hasUnsavedWork() && event.preventDefault());
  // Following a link within the page begins a new entry in the history.
  addEventListener("hashchange", () => history.replaceState(places, ""));
  // The lecture has neither a report nor a task.
  const report = document.getElementById("your-work");
  const openReport = report && offerReport(report);
  for (const box of document.querySelectorAll("aside.task")) offerTask(box, openReport);
  for (const box of document.querySelectorAll("#workbench")) offerWorkbench(box);
  keepLesson();
  startCachedPython();
}

// A lesson gets its check mark only when all its tasks are solved.
function describeTasks(names, entries) {
  const solved = names.filter((name) => entries[name]?.passed).length;
  if (solved < names.length) return solved && `${solved} of ${names.length} tasks solved`;
  return solved > 1 ? `✓ All ${solved} tasks solved` : "✓ Task solved";
}

export function markLessons() {
  const entries = readEntries();
  for (const mark of document.querySelectorAll("[data-experiments]")) {
    const names = mark.dataset.experiments.split(" ");
    const count = names.filter((name) => entries[name]?.key).length;
    const parts = [
      describeTasks(mark.dataset.tasks.split(" "), entries),
      count && `${count} of ${names.length} questions answered`,
    ];
    mark.textContent = parts.filter(Boolean).join(" · ");
  }
}
