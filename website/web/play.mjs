// The playground: a terminal next to the workbench, an editor or a preview, all on one cluster.
import { Catalog, listMistakes } from "./catalog.mjs";
import { Clock, showClock } from "./clock.mjs";
import { Cluster } from "./cluster.mjs";
import { byId, element, formatDuration } from "./dom.mjs";
import { showGuides } from "./guides.mjs";
import { decodeLink, encodeLink } from "./links.mjs";
import { MyFiles } from "./my_files.mjs";
import { finishUpdate, serviceWorkers } from "./offline.mjs";
import { Packs, toSharedPath } from "./packs.mjs";
import { TaskPanel } from "./practice.mjs";
import { render } from "./view.mjs";
import { Visits } from "./visits.mjs";

function showProgress(stage, { loaded, total } = {}) {
  const megabytes = (bytes) => (bytes / 1e6).toFixed(1);
  byId("loading").hidden = !stage;
  if (byId("loading-stage").textContent !== stage) byId("loading-stage").textContent = stage;
  if (total) byId("progress").value = loaded / total;
  else byId("progress").removeAttribute("value");
  const amounts = [loaded, total].filter(Boolean).map(megabytes).join(" of ");
  byId("loaded").textContent = amounts && `${amounts} MB`;
  const isQuestion = location.hash.startsWith("#question=");
  document.body.classList.toggle("awaits-question", Boolean(stage) && isQuestion);
}

showProgress("Downloading Python…");
// This page may have come from the cache of an earlier version, and must not get a newer Python.
const controller = serviceWorkers?.controller;
await finishUpdate();
if (controller?.state === "redundant") await new Promise(() => location.reload());
// Start the cluster before the terminal's and the editor's libraries have been downloaded.
const cluster = new Cluster((progress) =>
  showProgress(progress.loaded ? "Downloading Python…" : "Starting Python…", progress),
);
const [{ Console }, { Editor }] = await Promise.all([
  import("./console.mjs"),
  import("./editor.mjs"),
  document.fonts.load('12px "kubelab terminal"').catch(() => {}),
]);

const WELCOME = `Everything here is simulated in your browser.
Try kubectl (or k), docker, minikube, vi and curl.
Tab completes, and help lists the commands.
`;
const FAILURE = `Python could not be downloaded, or this browser cannot run it.
Check your connection, and reload the page. The lessons and the gallery work without it.
`;
const RESET = "Delete this cluster and its files?";
const RESET_TASK = "Delete this cluster? The files that you changed stay with the task.";
const RESET_EXAM = "Delete this exam, with its clusters and files?";
const LEAVE_EXAM = "Leave the exam? It stays under Visits, and its clock keeps running.";
const LEAVE_FORKS =
  "Your visit is kept, but not your changes in a fork or a question. Leave anyway?";
// These tabs show a running cluster. The others examine one moment, so their controls pause time.
const RUNNING_TABS = ["map", "traffic"];
const panes = [...document.querySelectorAll("[data-pane]")];

let pane = "view";
// The tab at which the next workbench opens.
let firstTab = "map";
let view = null;
// Several updates can report the same stale view, and a second workbench would lose a link's step.
let opening = null;
// The practice task, or the pack of the exam.
let practiced = "";
// Restores a link that is waiting for the visitor to open its practice pack.
let retryLink = null;
// The fragment of the link that was last opened or copied.
let linkFragment = "";
let prompt = null;
// Whether the Python apps of this session may run. Those from a link need consent.
let isTrusted = true;
// Whether the status says that time is paused, which is no longer true once the clock runs.
let isPauseShown = false;

const say = (text) => {
  isPauseShown = false;
  byId("state").textContent = byId("state").title = text;
};

const send = (kind, ...values) => sendInput(kind, values);

// `request` is the editor's, if the input closes it.
const sendInput = async (kind, values, request = {}) => {
  const isCommand = !["write_file", "resize"].includes(kind);
  if (isCommand && !clock.running) clock.set(true);
  const update = cluster.ask("terminal", { kind, arguments: values, request });
  // The visitor may leave as soon as the output appears.
  if (kind !== "resize") await keepWork();
  await show(await update, isCommand, kind === "write_file");
  return update;
};

const clock = new Clock(
  async (seconds) => {
    await show(await cluster.ask("tick", { seconds: seconds * Number(byId("speed").value) }));
    visits.onTick();
  },
  (running) => {
    showClock(byId("clock"), running);
    if (running && isPauseShown) say("Live");
  },
);
const terminal = new Console(byId("terminal"), {
  send,
  complete: (line) => cluster.ask("complete", { line }),
});
const editor = new Editor({
  cluster,
  send,
  sendClose: (request) => sendInput("close_editor", [request.text], request),
  apply(path) {
    terminal.run(`kubectl apply -f ~/${/^[\w./-]+$/.test(path) ? path : quote(path)}`);
    showPane("view");
  },
});
const packs = new Packs(cluster);
const catalog = new Catalog({
  cluster,
  packs,
  actions: { start, startExam, packOpened: () => retryLink?.() },
});
const panel = new TaskPanel({
  cluster,
  show(update) {
    keepWork();
    return show(update);
  },
  isRunning: () => clock.running && !document.hidden,
  actions: {
    next: () => (catalog.findNext(practiced) ? start(catalog.findNext(practiced)) : catalog.open()),
    leave: () => start(""),
    propose: (command) => terminal.propose(command),
    solved: (name) => catalog.markSolved(name ? `${practiced}/${name}` : practiced),
  },
});
const myFiles = new MyFiles({
  cluster,
  getItem: () => practiced,
  async restore(key) {
    await editor.save();
    const update = await cluster.ask("version", { key });
    keepWork();
    await show(update);
    panel.say(update.message ?? "");
  },
  say,
});
const visits = new Visits({
  async describe() {
    const link = await describeSession({ is_shared: false });
    return { link, isTrusted, deadline: panel.deadline, isInExam: panel.isInExam };
  },
  async restore(record, stored) {
    if (await leaveSession()) await restore(record.link, { ...record, stored });
  },
  getTitle: (start) => catalog.findTitle(start),
  say,
});

const clearFragment = () => history.replaceState(null, "", location.pathname + location.search);

function keepWork() {
  // After a reload, a link in the address bar would pass for the session, without this work.
  if (location.hash === linkFragment && linkFragment) clearFragment();
  return visits.keep();
}

const quote = (word) => `'${word.replaceAll("'", "'\\''")}'`;

// Display an update from Python. `isCommand` says that it is the response to the visitor's input,
// and `isSave` that it is the response to the Editor tab.
async function show(update, isCommand = false, isSave = false) {
  if (update.error) {
    terminal.note(`kubelab: ${update.error}`);
    return;
  }
  terminal.show(update);
  panel.update(update.task);
  byId("clock").lastChild.textContent = formatDuration(update.seconds);
  byId("consent").hidden = !update.blocked_python;
  if (update.offers_paste || isCommand) byId("paste-offer").hidden = !update.offers_paste;
  const hasFinished = update.prompt !== null && (isCommand || prompt === null);
  prompt = update.prompt;
  if (hasFinished) panel.scheduleChecks();
  // A restored visit must include the time that the command has taken.
  if (hasFinished && !isCommand) visits.refresh();
  const hasOtherFiles = update.files_changed || update.task_key !== editor.task;
  if (hasOtherFiles) myFiles.close();
  if (update.files_changed) myFiles.keep();
  if (editor.update(update)) showEditorRequest(update.editor);
  else if ((hasFinished || (hasOtherFiles && !isSave)) && pane === "editor" && !editor.request)
    editor.open();
  if (update.page) {
    showPane("preview");
    showPage(update.page);
  }
  const isConcealed = Boolean(update.task?.hides_workbench);
  concealWorkbench(isConcealed);
  if (!isConcealed && (update.stale_view || !view)) await (opening ??= openWorkbench());
}

// While the map would give the answer away, the terminal takes its place.
function concealWorkbench(isConcealed) {
  if (isConcealed === document.body.classList.contains("only-terminal")) return;
  document.body.classList.toggle("only-terminal", isConcealed);
  panes[0].textContent = isConcealed ? "Terminal" : "Workbench";
  view?.close();
  view = null;
  byId("view").replaceChildren();
  requestAnimationFrame(() => requestAnimationFrame(() => terminal.scrollToEnd()));
}

// Panes.

function showPane(name) {
  pane = name;
  for (const each of panes) {
    each.ariaPressed = each.dataset.pane === name;
    byId(`${each.dataset.pane}-pane`).hidden = each.dataset.pane !== name;
  }
}

async function selectPane(name) {
  showPane(name);
  if (name === "preview") await preview(byId("address").value);
  else if (name === "editor" && !editor.request) await editor.open();
}

function openPasteBox() {
  byId("paste-offer").hidden = true;
  showPane("view");
  view.model.send({ command: "control", name: "add-manifest", phase: "open" });
}

// The Editor goes on with the manifest that has just been pasted.
async function followPaste() {
  const update = await cluster.ask("tick");
  if (update.added_file) editor.path = update.added_file;
  await show(update);
}

function onViewCommand(message) {
  const { command, phase } = message;
  if (["here", "away", "fit"].includes(command)) return;
  const tab = view?.el.querySelector("[data-tab][aria-pressed=true]")?.dataset.tab;
  if (command === "control" && !RUNNING_TABS.includes(tab)) clock.set(false);
  clock.onViewCommand(message);
  if (phase) return;
  if (command === "control" && message.name === "add-manifest") queueMicrotask(followPaste);
  if (["control", "undo", "redo", "stroke", "rewind"].includes(command)) {
    panel.scheduleChecks();
    queueMicrotask(keepWork);
  }
  // The command has not been sent yet. Afterward, the time and the terminal may have changed.
  if (!clock.running) queueMicrotask(async () => show(await cluster.ask("tick")));
}

// Render a model in a new element. `onCommand` sees each command before it is sent.
function renderView(model, onCommand) {
  const el = document.createElement("div"),
    ends = new AbortController(),
    send = model.send;
  model.send = (command) => {
    onCommand(command);
    send(command);
  };
  const close = render({ model, el, signal: ends.signal });
  return {
    el,
    model,
    close() {
      ends.abort();
      close();
    },
  };
}

async function openView(what, values) {
  const model = await cluster.open(what, { ...values, width: byId("view").clientWidth });
  const next = renderView(model, onViewCommand);
  view?.close();
  view = next;
  byId("view").replaceChildren(next.el);
  showClock(byId("clock"), clock.running);
}

// Continue a recorded question at its reader's step.
async function openQuestion({ question, step, choice = "" }) {
  const wasRunning = clock.running;
  clock.set(false);
  showPane("view");
  showProgress(step ? "Running the cluster to your step…" : "Setting up the question…");
  try {
    await openView("question", { name: question, step: Number.parseInt(step, 10) || 0, choice });
  } catch (error) {
    say(`This question cannot be opened: ${error.message}`);
    clock.set(wasRunning);
    return;
  } finally {
    showProgress("");
  }
  // The answer to any request comes after the picture for the view's real width.
  await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));
  await cluster.ask("tick");
  view.el.querySelector(".kl").focus({ preventScroll: true });
  // The suggestion is at the bottom of the view, next to the command line.
  if (view.el.querySelector("[data-shows=verdict]:not([hidden])"))
    view.el.scrollIntoView({ block: "end" });
}

async function openWorkbench() {
  try {
    await openView("open", { name: firstTab });
  } catch (error) {
    say(`The workbench cannot be opened: ${error.message}`);
    firstTab = "map";
  }
  opening = null;
}

let paneBeforeEditor = "view";

function showEditorRequest(request) {
  if (!editor.request) paneBeforeEditor = pane;
  editor.follow(request);
  showPane("editor");
  editor.view.focus();
}

function closeEditorRequest() {
  editor.follow(null);
  selectPane(paneBeforeEditor);
  terminal.focus();
}

async function preview(url) {
  const { urls = [], page, error } = await cluster.ask("preview", { url });
  byId("urls").replaceChildren(...urls.map((value) => element("option", { value })));
  showPage(error ? { url, error } : page);
}

function showPage(page) {
  byId("address").value = page?.url ?? "";
  byId("status").textContent = page?.status || "";
  byId("status").className = page?.status < 400 ? "good" : "bad";
  byId("page").hidden = !page || Boolean(page.error);
  byId("no-page").hidden = !byId("page").hidden;
  byId("page-error").textContent = page?.error || "No app is exposed yet.";
  byId("expose-advice").hidden = Boolean(page?.has_urls);
  byId("endpoint-advice").hidden = !page?.has_urls;
  // The frame's sandbox allows no scripts, and the page's own policy allows no network requests.
  // Chromium does not lay out a page that arrives in a frame which has just been hidden, so each
  // page gets a new frame.
  byId("page").replaceWith(Object.assign(byId("page").cloneNode(), { srcdoc: page?.html ?? "" }));
}

// Sessions.

async function beginSession(update, name, tab = "map") {
  practiced = name;
  byId("catalog").close();
  terminal.clear();
  terminal.history = update.history ?? [];
  if (!update.task) terminal.note(WELCOME);
  panel.reset();
  myFiles.close();
  editor.follow(null);
  editor.path = "";
  showPage(null);
  showGuides(runGuideStep);
  firstTab = String(tab);
  showPane("view");
  // The offer belongs to a command that has just been typed, and not to a replayed one.
  byId("paste-offer").hidden = true;
  await show({ ...update, offers_paste: false });
}

// A visit holds only the visitor's own cluster.
const hasWorkInForks = () => Number(view?.el.querySelector(".kl").dataset.keptForks) > 0;

// Keep the session's work before another one replaces it. Returns false if the visitor stays.
async function leaveSession() {
  if (panel.isInExam && !confirm(LEAVE_EXAM)) return false;
  if (hasWorkInForks() && !confirm(LEAVE_FORKS)) return false;
  await editor.save();
  return visits.leave();
}

// Returns false if the session could not start, in which case the current one continues.
async function replaceSession(what, values, name) {
  say(name ? "Preparing the task…" : "Starting a new cluster…");
  document.body.ariaBusy = true;
  await packs.ready(`${name}/`).catch((error) => say(error.message));
  const update = await cluster.ask(what, values);
  document.body.ariaBusy = null;
  say(update.error ?? "Live");
  catalog.tell(update.error ?? "");
  if (update.error) return false;
  isTrusted = true;
  panel.deadline = Date.now() + (values.minutes ?? 0) * 60_000;
  visits.begin();
  clearFragment();
  if (what === "exam") visits.keep();
  await beginSession(update, name);
  await send("resize", terminal.columns);
  clock.set(true);
  terminal.focus();
  return true;
}

async function start(item) {
  if (await leaveSession()) await replaceSession("reset", { item, kept: myFiles.read(item) }, item);
}

async function startExam({ path }, minutes) {
  if (!(await leaveSession())) return;
  const seed = Math.floor(Math.random() * 2 ** 31);
  await replaceSession("exam", { pack: path, minutes, seed, solved: [...catalog.solved] }, path);
}

async function reset() {
  const question = panel.task?.exam ? RESET_EXAM : panel.task ? RESET_TASK : RESET;
  if (!confirm(question)) return;
  await editor.save();
  await visits.refresh();
  const { stored } = visits;
  if (await replaceSession("reset", {}, "")) visits.forget(stored);
}

function runGuideStep(command) {
  terminal.run(command);
  terminal.focus();
}

// Links.

async function describeSession(options) {
  return {
    ...(await cluster.ask("state", options)),
    tab: pane,
    file: editor.path,
    url: byId("address").value,
  };
}

async function share() {
  await editor.save();
  const state = await describeSession();
  if (state.error) {
    say(`Cannot make a link: ${state.error}.`);
    return;
  }
  const address = new URL(location);
  const pack = state.pack && packs.of(state.start.item)?.link;
  if (pack) address.searchParams.set("pack", pack);
  else address.searchParams.delete("pack");
  if (state.pack) state.start.item = toSharedPath(state.start.item);
  address.hash = await encodeLink(state);
  history.replaceState(null, "", address);
  linkFragment = location.hash;
  try {
    await navigator.clipboard.writeText(location.href);
    say("Link copied. It opens at this step.");
  } catch {
    say("Copy the link from the address bar.");
  }
}

// Replay a shared link, or a visit with the fields of its record and its place in the store.
async function restore(link, visit = null) {
  const source = visit ? "your visit" : "the link";
  const trusted = visit?.isTrusted === true;
  retryLink = null;
  say(`Replaying ${source}…`);
  const origin = link.start ?? link;
  let item = String(origin.item ?? origin.exam ?? "");
  if (link.pack) {
    item = packs.locate(item, link.pack, Boolean(visit));
    origin[origin.item ? "item" : "exam"] = item;
    await packs.ready(`${item}/`);
  }
  const wasRunning = clock.running;
  // Time stands still, so that the page stays at the step at which the link was made.
  clock.set(false);
  const update = await cluster.ask("restore", { link, trusted, is_shared: !visit });
  if (update.error || update.needs) clock.set(wasRunning);
  if (update.error) throw new Error(update.error);
  if (update.needs) {
    retryLink = async () => (await leaveSession()) && restore(link, visit);
    const message = `This ${visit ? "visit" : "link"} needs the practice pack “${update.needs}”. Open that pack to continue.`;
    say(message);
    catalog.tell(message);
    catalog.open();
    return;
  }
  isTrusted = trusted;
  panel.deadline = Number(visit?.deadline) || 0;
  visits.begin(visit ?? { isFromLink: true });
  // After Allow, the address bar may have the only copy of a link.
  if (visit?.stored) clearFragment();
  // The link names the pane to show, even if one of its commands opened the preview.
  update.page = null;
  await beginSession(update, item, link.view?.scene ?? link.scene);
  editor.path = String(link.file ?? "manifest.yaml");
  byId("address").value = String(link.url ?? "");
  if (["editor", "preview"].includes(link.tab)) await selectPane(link.tab);
  // A Python app that has not been allowed yet explains any difference.
  const differs = update.differs && !update.blocked_python;
  say(differs ? "Replayed, but this release may differ in detail." : `Paused at ${source}'s step.`);
  isPauseShown = !differs;
  // Until 0.4.0, the last visit had the only copy of a task's files.
  if (visit && !myFiles.read(practiced)) myFiles.keep();
}

async function openLink(fragment) {
  try {
    const link = await decodeLink(fragment);
    if (!(await leaveSession())) return clearFragment();
    linkFragment = `#${fragment}`;
    await restore(link);
  } catch (error) {
    say(`This link cannot be read: ${error.message}.`);
  }
}

// Replay the session with its Python apps, which leads to other events than without them.
async function allowPython() {
  await editor.save();
  await visits.refresh();
  const { view: position, last: _, ...link } = await describeSession({ is_shared: false });
  const { stored, isFromLink, workedAt } = visits;
  await restore({ ...link, scene: position?.scene }, { stored, isFromLink, isTrusted: true });
  if (workedAt || stored) visits.keep();
}

async function followFragment() {
  const fragment = location.hash.slice(1);
  if (fragment === "practice") {
    clearFragment();
    catalog.open();
  } else if (fragment.startsWith("practice=")) {
    const item = catalog.findFirst(new URLSearchParams(fragment).get("practice"));
    if (item) await start(item);
    else catalog.open();
  } else if (fragment.startsWith("question=")) {
    await openQuestion(Object.fromEntries(new URLSearchParams(fragment)));
  } else if (fragment) await openLink(fragment);
}

editor.onClose = closeEditorRequest;
for (const each of panes) each.onclick = () => selectPane(each.dataset.pane);
byId("clock").onclick = () => clock.set(!clock.running);
byId("share").onclick = share;
byId("reset").onclick = reset;
byId("open-catalog").onclick = () => catalog.open();
byId("paste").onclick = openPasteBox;
byId("allow").onclick = allowPython;
byId("browse").onsubmit = (event) => {
  event.preventDefault();
  preview(byId("address").value.trim());
};
addEventListener("hashchange", followFragment);
addEventListener("beforeunload", (event) => hasWorkInForks() && event.preventDefault());
showGuides(runGuideStep);
if (location.hash === "#practice") followFragment();

// Keys that are typed while the cluster starts wait in the terminal's queue.
terminal.enqueue(async () => {
  try {
    await cluster.ready;
  } catch (error) {
    console.warn(error);
    showProgress("");
    say("The cluster could not start.");
    terminal.note(FAILURE);
    return;
  }
  terminal.note(WELCOME);
  await send("resize", terminal.columns);
  showProgress("");
  say("Live");
  clock.start();
  const pack = new URLSearchParams(location.search).get("pack");
  const first = pack && (await catalog.addLink(pack));
  if (location.hash.length > 1) await followFragment();
  else if (first) await start(first);
  if (pack) for (const line of listMistakes(catalog.pack)) terminal.note(line);
  visits.offer();
  document.documentElement.dataset.kubelab = "live";
  const isBusyElsewhere = byId("catalog").open || location.hash.startsWith("#question=");
  if (!isBusyElsewhere && matchMedia("(pointer: fine)").matches) terminal.focus();
});
