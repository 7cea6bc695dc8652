// Offer to download Python for a part of the page, and show the progress there until it is live.
import {
  describeStorageError,
  LAUNCH,
  markTasks,
  readEntries,
  reportDamage,
  reportStorage,
} from "./answers.mjs";
import { element } from "./dom.mjs";

const OFFER_MARGIN_PX = 8;
const NO_PYTHON = "Python could not be downloaded, or this browser cannot run it.";
const PYTHON_FILES = ["playground.zst", "data.zip", "pyodide/pyodide.asm.wasm"];
const locateFile = (name) => new URL(name, import.meta.url);
const progressListeners = new Set();
let pythonStart = null,
  pythonStarts = 0;

// Check whether going live needs no download that the reader has not agreed to.
export async function hasPython() {
  try {
    return Boolean(pythonStart || (await caches.match(locateFile("playground.zst"))));
  } catch {
    return false;
  }
}

async function loadPython() {
  // A browser remembers that an import has failed, so each attempt needs an address of its own.
  const live = await import(`./live.mjs${new URL(import.meta.url).search}#${++pythonStarts}`);
  const answers = {
    LAUNCH,
    readEntries,
    markTasks,
    reportDamage,
    reportStorage,
    describeStorageError,
  };
  const onProgress = (progress) => {
    for (const listener of progressListeners) listener(progress);
  };
  const cluster = await live.startPython(onProgress, document.body.matches(".lesson") && answers);
  return { cluster, renderReport: live.renderReport };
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
    const cached = await Promise.all(PYTHON_FILES.map((name) => caches.match(locateFile(name))));
    if (navigator.serviceWorker.controller && cached.every(Boolean)) await connectPython();
  } catch {
    /* Going live tries again, and reports what is wrong. */
  }
}

// If Python is running, a new answer joins the stored work at once.
export const passAnswers = () =>
  pythonStart?.then(({ cluster }) => cluster.catchUp(), console.warn);

const describeDownload = () =>
  fetch(locateFile("download.json"))
    .then((response) => response.json())
    .then(({ bytes }) => `a download of about ${Math.round(bytes / 1e6)} MB`)
    .catch(() => "a large download");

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
    const download = (await hasPython()) ? "" : await describeDownload();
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
