// Save and hand in without Python: the browser's work file, with the answers given since.
import { readFile, useCopies } from "../../kubelab/learn/saved_work/work_copies.js";
import { readMember, readZip, setMember, writeZip } from "./zip.mjs";

const PROGRESS_FILE = "kubelab-progress.json";
const DAMAGED_COPY = "This browser's copy of your tasks cannot be read, so they are left out.";
const ANSWERS_LEFT_OUT = "Your latest answers may be missing. Open a task to include them.";

// Every release reads the first version of these formats.
function createEmptyWork() {
  const members = new Map();
  setMember(members, "kubelab-work.json", JSON.stringify({ version: 1, seed: 0 }));
  setMember(members, PROGRESS_FILE, JSON.stringify({ version: 1, entries: {} }));
  return members;
}

function refuseRounding(_, value) {
  if (typeof value === "number" && value > Number.MAX_SAFE_INTEGER)
    throw new RangeError("JavaScript would round a number, such as a long seed");
  return value;
}

async function writeAnswers(members, answers) {
  const progress = JSON.parse(await readMember(members.get(PROGRESS_FILE)), refuseRounding);
  const newer = answers.filter(([name, { key }]) => progress.entries[name]?.key !== key);
  for (const [name, { key, right, first }] of newer)
    progress.entries[name] = { key, right, first: progress.entries[name]?.first ?? first };
  if (newer.length) setMember(members, PROGRESS_FILE, JSON.stringify(progress));
}

// Return the work file, unless there is no work, and what the reader should know about it.
export async function collectStoredWork(launch, entries) {
  const answers = Object.entries(entries).filter(([, entry]) => entry?.key);
  const warnings = [];
  let copy, members;
  try {
    copy = await useCopies((store) => store.get(launch));
    members = copy && readZip(await readFile(copy).arrayBuffer());
    warnings.push(...(copy?.warnings ?? []));
  } catch {
    const hasTasks = Object.values(entries).some((entry) => entry?.passed !== undefined);
    if (copy || hasTasks) warnings.push(DAMAGED_COPY);
  }
  if (!members && !answers.length) return { warnings };
  members ??= createEmptyWork();
  if (answers.length)
    await writeAnswers(members, answers).catch(() => warnings.push(ANSWERS_LEFT_OUT));
  return { file: writeZip(members), warnings };
}

// The model of the buttons in work.js. It answers them itself until Python's report takes over.
export class WorkModel {
  // `tasks` has the ID of each task on the page, and its title as HTML.
  constructor(answers, tasks = []) {
    Object.assign(this, { answers, tasks });
    this.listeners = new Set();
    const launch = answers.LAUNCH;
    this.whole = { html: this.listUnsolved(), launch, fileName: "my-work.zip", isPage: true };
  }

  // Only Python can tell what a pass earns, so the solved tasks are left to its report.
  listUnsolved() {
    const entries = this.answers.readEntries();
    const unsolved = this.tasks.filter(([id]) => !entries[id]?.passed);
    return unsolved.map(([, title]) => `<div>○ Task not solved yet: ${title}</div>`).join("");
  }

  connect(report) {
    this.report = report;
    this.whole.maxBytes = report.get("whole").maxBytes;
    report.on("msg:custom", (reply, files) => this.reply(reply, files));
  }

  get() {
    return this.whole;
  }

  on(event, listener) {
    if (event === "msg:custom") this.listeners.add(listener);
  }

  reply(content, files) {
    for (const listener of this.listeners) listener(content, files);
  }

  async send(request, callbacks, buffers) {
    if (this.report) return this.report.send(request, callbacks, buffers);
    const { id, name } = request;
    this.whole.html = this.listUnsolved();
    if (request.do !== "save") return this.reply({ id, state: this.whole });
    const entries = this.answers.readEntries();
    const { file, warnings } = await collectStoredWork(this.answers.LAUNCH, entries);
    const result = file ? `Downloaded your work as ${name}.` : "This browser has no work to save.";
    this.reply({ id, text: [...warnings, result].join("\n") }, file && [file]);
  }
}
