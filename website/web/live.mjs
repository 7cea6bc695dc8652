// The one Python of a page with recordings, and the browser's copy of the lessons' work.
// kubelab/learn/playground/lesson_page.py is the other side. The build inlines the imports.
import { ACTION_EVENT, render } from "../../kubelab/learn/saved_work/work.js";
import {
  deleteCopy,
  listCopies,
  readFile,
  useCopies,
} from "../../kubelab/learn/saved_work/work_copies.js";
import { Cluster, decodeBase64 } from "./cluster.mjs";
import { finishUpdate } from "./offline.mjs";
import { WorkModel } from "./stored_work.mjs";

export const renderReport = render;

const MAX_DAMAGED_COPIES = 2;

const encodeFile = (file) =>
  new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result.split(",")[1]);
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });

// All tabs share one work file, as notebooks share a folder. Python loads another tab's changes
// before each request, and a reply is shown only after the work in it has been stored.
class LessonCluster extends Cluster {
  constructor(onProgress, answers) {
    super(onProgress, "lesson");
    Object.assign(this, { answers, launch: answers.LAUNCH });
    // The digests of the file that this page has last stored, and of the last one that it has seen.
    this.stored = this.seen = "";
    this.outgoing = this.incoming = Promise.resolve();
    this.ready.then(
      () => addEventListener("focus", () => this.catchUp()),
      () => {},
    );
  }

  post(message) {
    if (["load", "copy", "answers"].includes(message.what)) super.post(message);
    else this.outgoing = this.catchUp().then(() => super.post(message));
  }

  hear(data, ...rest) {
    const take = () => (data.copy ? this.store(data.copy) : super.hear(data, ...rest));
    this.incoming = this.incoming.then(take).catch(reportError);
  }

  catchUp() {
    return (this.outgoing = this.outgoing.then(async () => {
      await this.load().catch((error) => this.warn(this.answers.describeStorageError(error)));
      const entries = this.answers.readEntries();
      if (JSON.stringify(entries) !== this.sentEntries) this.ask("answers", { entries });
      this.sentEntries = JSON.stringify(entries);
    }));
  }

  warn(reason) {
    this.answers.reportStorage("work", reason);
  }

  async load() {
    const copy = await useCopies((store) => store.get(this.launch));
    if (!copy) return this.replaceCopy();
    if (copy.digest === this.seen) return;
    const file = await encodeFile(readFile(copy)).catch((error) => {
      // A browser can lose the file of a record that it still has.
      if (error.name === "NotFoundError") return "";
      throw error;
    });
    this.seen = copy.digest;
    const { error, is_damaged } = await this.ask("load", { file });
    if (error) this.warn(error);
    if (is_damaged) await this.setAside({ ...copy, file: file && copy.file });
  }

  // A damaged file must not prevent new work from being kept.
  async setAside(copy) {
    const prefix = `${this.launch} damaged `;
    await useCopies((store) => {
      const request = store.get(this.launch);
      request.onsuccess = () => {
        if (request.result?.digest !== copy.digest) return;
        store.delete(this.launch);
        const launch = prefix + copy.time;
        if (copy.file) store.put({ ...copy, launch, isPage: false });
      };
      return request;
    });
    const damaged = (await listCopies()).filter(({ launch }) => launch.startsWith(prefix));
    await Promise.all(damaged.slice(MAX_DAMAGED_COPIES).map(deleteCopy));
    this.answers.reportDamage();
    await this.load();
  }

  // The browser has no work file, so the work in this tab is all that there is.
  async replaceCopy() {
    this.answers.markTasks({});
    if (!this.seen) return;
    this.seen = "";
    await this.ask("copy");
  }

  async store({ file, digest, loaded, summary, warnings, tasks, answers, error }) {
    if (error) return this.warn(error);
    const copy = { launch: this.launch, digest, summary, warnings, time: Date.now(), isPage: true };
    copy.file = decodeBase64(file).buffer;
    const canReplace = (earlier) => !earlier || [this.stored, loaded].includes(earlier.digest);
    try {
      const earlier = await useCopies((store) => {
        const request = store.get(this.launch);
        request.onsuccess = () => canReplace(request.result) && store.put(copy);
        return request;
      });
      if (canReplace(earlier)) {
        this.stored = this.seen = digest;
        this.warn("");
        this.answers.markTasks(tasks);
        // A page that has been open since 0.5.0 lacks this function.
        this.answers.addAnswers?.(answers);
      } else {
        // Another tab has just written too. Python merges the two, and sends the result.
        this.catchUp();
      }
    } catch (error) {
      this.warn(this.answers.describeStorageError(error));
    }
    dispatchEvent(new Event(ACTION_EVENT));
  }
}

// Show the buttons under "Your work". Returns the function that hands them over to Python's report.
export function showWork(answers, { tasks, ...options }) {
  const model = new WorkModel(answers, tasks);
  render({ model, ...options });
  useCopies((store) => store.get(answers.LAUNCH)).then(
    (copy) => copy || answers.markTasks({}),
    () => {},
  );
  return (report) => {
    model.connect(report);
    dispatchEvent(new Event(ACTION_EVENT));
  };
}

// Start Python. A page that keeps its work passes the functions of answers.mjs.
export async function startPython(onProgress, answers) {
  if (!(await finishUpdate())) throw new Error("the site's update could not be downloaded");
  const cluster = answers
    ? new LessonCluster(onProgress, answers)
    : new Cluster(onProgress, "lesson");
  try {
    await cluster.ready;
  } catch (error) {
    (await cluster.worker).terminate();
    throw error;
  }
  return cluster;
}
