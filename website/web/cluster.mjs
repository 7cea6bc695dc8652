// The page's connection to its cluster: requests to the worker, and widget models for the views.
import { keepOffline, registerServiceWorker, waitAtMost } from "./offline.mjs";

// Register the service worker first, so that it caches the cluster's files as they load. If it
// takes longer than this, Python starts without it, and is downloaded again for the cache.
const SERVICE_WORKER_TIMEOUT_MS = 5000;

// The editor's drafts belong to a tab, also after a reload. Another tab is only offered them.
function identifyLaunch() {
  const name = Math.random().toString(36).slice(2);
  try {
    return (sessionStorage["kubelab launch"] ??= name);
  } catch {
    return name;
  }
}

export function decodeBase64(text) {
  const characters = atob(text);
  return new Uint8Array(characters.length).map((_, at) => characters.charCodeAt(at));
}

const encodeBase64 = (buffer) =>
  btoa(Array.from(new Uint8Array(buffer), (byte) => String.fromCharCode(byte)).join(""));

export class Cluster {
  // `onProgress` receives `loaded` and `total` while Python downloads, and neither once it starts.
  // `name` tells the worker which kind of page it serves.
  constructor(onProgress, name = "playground") {
    this.onProgress = onProgress;
    this.launch = identifyLaunch();
    this.asked = new Map();
    this.models = {};
    this.ready = new Promise((resolve, reject) => {
      this.worker = waitAtMost(SERVICE_WORKER_TIMEOUT_MS, registerServiceWorker()).then(() => {
        const search = new URLSearchParams(location.search).has("plain") ? "?plain" : "";
        const worker = new Worker(new URL(`./worker.mjs${search}`, import.meta.url), {
          type: "module",
          name,
        });
        worker.onerror = (event) =>
          reject(new Error(event.message || "the worker cannot be loaded"));
        worker.onmessage = ({ data }) => this.hear(data, resolve, reject);
        return worker;
      });
      this.worker.catch(reject);
    });
  }

  hear(data, resolve, reject) {
    if (data.ready) {
      resolve();
      keepOffline([], true);
    } else if (data.failed) reject(new Error(data.failed));
    else if (data.progress) this.onProgress(data.progress);
    else if ("answer" in data) {
      this.asked.get(data.answer)(data.value);
      this.asked.delete(data.answer);
    } else this.models[data.to]?.heard?.(data.content, data.files.map(decodeBase64));
  }

  async post(message) {
    (await this.worker).postMessage(message);
  }

  ask(what, more = {}) {
    const ask = (this.number = (this.number ?? 0) + 1);
    return new Promise((resolve) => {
      this.asked.set(ask, resolve);
      this.post({ ask, what, with: more });
    });
  }

  model(id, whole) {
    return (this.models[id] = {
      heard: null,
      silence: "The cluster is still busy with the last command.",
      get: (name) => (name === "launch" ? this.launch : whole),
      on(_, heard) {
        this.heard = heard;
      },
      off() {
        this.heard = null;
      },
      send: (content, _, buffers = []) =>
        this.post({ to: id, content, files: buffers.map(encodeBase64) }),
    });
  }

  async open(what, values) {
    const { id, whole, error } = await this.ask(what, values);
    if (error) throw new Error(error);
    return this.model(id, whole);
  }
}
