// Offer to download Python for a part of the page, and show the progress there until it is live.
import {
  addAnswers,
  describeStorageError,
  LAUNCH,
  markTasks,
  readEntries,
  reportDamage,
  reportStorage,
} from "./answers.mjs";
import { element } from "./dom.mjs";
import { measureDownload } from "./offline.mjs";

const OFFER_MARGIN_PX = 8;
const NO_PYTHON =
  "Python could not be downloaded, or this browser cannot run it. Check your connection.";
// A download that rounds to 0 MB needs no consent.
const MAX_UNASKED_BYTES = 500_000;
export const LIVE_SCRIPT = `./live.mjs${new URL(import.meta.url).search}`;
export const pageAnswers = {
  LAUNCH,
  addAnswers,
  readEntries,
  markTasks,
  reportDamage,
  reportStorage,
  describeStorageError,
};
const progressListeners = new Set();
let pythonStart = null,
  failedImports = 0;

// Describe the download that the reader has to agree to before going live, if there is one.
async function describeDownload() {
  const bytes = pythonStart ? 0 : await measureDownload();
  if (bytes < MAX_UNASKED_BYTES) return "";
  if (!Number.isFinite(bytes)) return "a large download";
  return `a download of about ${Math.round(bytes / 1e6)} MB`;
}

export const hasPython = async () => !(await describeDownload());

// A browser remembers that an import has failed, so the next attempt needs an address of its own.
export const importLive = () =>
  import(`${LIVE_SCRIPT}#${failedImports}`).catch((error) => {
    failedImports++;
    throw error;
  });

async function loadPython() {
  const live = await importLive();
  const onProgress = (progress) => {
    for (const listener of progressListeners) listener(progress);
  };
  const answers = document.body.matches(".lesson") && pageAnswers;
  return { cluster: await live.startPython(onProgress, answers) };
}

function connectPython() {
  pythonStart ??= loadPython().catch((error) => {
    console.warn(error);
    pythonStart = null;
    throw new Error(NO_PYTHON);
  });
  return pythonStart;
}

// Start Python before the reader needs it, but only if the service worker has all of it.
export async function startCachedPython() {
  try {
    if (await hasPython()) await connectPython();
  } catch {
    /* Going live tries again, and reports what is wrong. */
  }
}

// If Python is running, a new answer joins the stored work at once.
export const passAnswers = () =>
  pythonStart?.then(({ cluster }) => cluster.catchUp(), console.warn);

export class LiveOffer {
  // `open` gets Python, and makes `host` live. `why` and `stage` are what the reader is told.
  constructor(host, { why, stage, open }) {
    Object.assign(this, { host, why, stage, open, isBusy: false });
    this.text = element("p", { role: "status" });
    this.actions = element("div", { className: "row" });
    const properties = { className: "offer", role: "dialog", ariaLabel: "Go live", tabIndex: -1 };
    this.box = element("div", properties, this.text, this.actions);
    this.box.onkeydown = ({ key }) => {
      if (key === "Escape" && !this.isBusy) this.dismiss();
    };
  }

  // `anchor` is the element that the reader has used, if any.
  async begin(anchor) {
    if (this.isBusy) return;
    this.anchor = anchor;
    const download = await describeDownload();
    if (this.isBusy) return;
    this.host.append(this.box);
    if (anchor) this.box.focus({ preventScroll: true });
    if (download) this.ask(`${this.why} It runs on this page, after ${download}.`, "Go live");
    else this.run();
  }

  get hasFocus() {
    return this.host.contains(document.activeElement);
  }

  show(text, ...actions) {
    if (this.box.contains(document.activeElement)) this.box.focus({ preventScroll: true });
    this.text.textContent = text;
    this.actions.replaceChildren(...actions);
    const anchor = this.anchor?.isConnected ? this.anchor : this.host;
    const [at, frame, own] = [anchor, this.host, this.box].map((one) =>
      one.getBoundingClientRect(),
    );
    const lowest = Math.min(frame.bottom, innerHeight) - own.height - OFFER_MARGIN_PX;
    const top = Math.min(at.bottom + OFFER_MARGIN_PX, lowest) - frame.top;
    const left = Math.min(at.left, frame.right - own.width - OFFER_MARGIN_PX) - frame.left;
    for (const [side, pixels] of Object.entries({ top, left }))
      this.box.style[side] = `${Math.max(pixels, OFFER_MARGIN_PX)}px`;
  }

  ask(text, label) {
    const yes = element("button", { className: "button primary" }, label),
      no = element("button", { className: "button" }, "Not now");
    yes.onclick = () => this.run();
    no.onclick = () => this.dismiss();
    this.show(text, yes, no);
    if (this.box === document.activeElement) yes.focus();
  }

  // A download that has begun keeps showing its progress.
  withdraw() {
    if (!this.isBusy) this.box.remove();
  }

  dismiss() {
    this.box.remove();
    this.anchor?.focus({ preventScroll: true });
  }

  async run() {
    const bar = element("progress", { ariaLabel: "Progress" });
    const onProgress = (
      { loaded, total },
      stage = `${loaded ? "Loading" : "Starting"} Python…`,
    ) => {
      if (this.text.textContent !== stage) this.text.textContent = stage;
      if (total) bar.value = loaded / total;
      else bar.removeAttribute("value");
    };
    this.isBusy = true;
    this.show("Loading Python…", bar);
    progressListeners.add(onProgress);
    try {
      const python = await connectPython();
      onProgress({}, this.stage);
      await this.open(python);
      this.box.remove();
    } catch (error) {
      this.ask(`That did not work: ${error.message}`, "Try again");
    }
    progressListeners.delete(onProgress);
    this.isBusy = false;
  }
}
