// Run Python and the cluster in a web worker, so that the page stays responsive. With `?plain`, or
// if the snapshot cannot be restored, the cluster is built from scratch.
import { bytes, plain, restored, unpacked } from "./start.mjs";

// The snapshot contains the imported modules. The standard library is downloaded only on demand.
const EMPTY = "data:application/zip;base64,UEsFBgAAAAAAAAAAAAAAAAAAAAAAAA==";

const SNAPSHOT = "playground.zst";
const PACKAGES = { extractDir: "/lib/python3.14/site-packages" };

// The data files are unpacked just after the first picture.
let unpackData = null;
const needsData = ({ what, with: values, content }) =>
  content?.command === "control" ||
  content?.command === "question" ||
  (what && what !== "open" && values.kind !== "resize");

// Pyodide waits forever if it cannot download its interpreter, so that goes into the cache first.
const interpreter = bytes("pyodide/pyodide.asm.wasm").then(() => {});

async function quick() {
  const [snapshot, data] = await Promise.all([
    unpacked(SNAPSHOT, (progress) => postMessage({ progress })),
    bytes("data.zip"),
    interpreter,
  ]);
  postMessage({ progress: {} });
  const python = await restored(snapshot, { stdLibURL: EMPTY });
  const later = python.pyimport("website.later");
  python.FS.writeFile("/tmp/data.zip", data);
  unpackData = () => {
    // Without an address, all files have already been downloaded.
    if (later.home) later.unpack("/tmp/data.zip");
  };
  later.home = new URL("./", import.meta.url).href;
  return python;
}

async function slow() {
  const env = { PYTHONOPTIMIZE: "2", KUBELAB_STILL: "1" };
  const [python, libraries] = await Promise.all([plain({ env }), bytes("libraries.zip")]);
  python.unpackArchive(libraries, "zip", PACKAGES);
  python.pyimport("kubelab.learn.playground.session").start();
  return python;
}

const loading = new URL(self.location).searchParams.has("plain")
  ? interpreter.then(slow)
  : quick().catch(async (error) => {
      await interpreter;
      console.warn("Could not restore the cluster snapshot; building a new cluster.", error);
      return slow();
    });
const waiting = [];
let take = null;
self.onmessage = ({ data }) => {
  if (take) answer(data);
  else waiting.push(data);
};
const answer = (message) => {
  if (unpackData && needsData(message)) {
    try {
      unpackData();
      unpackData = null;
    } catch (error) {
      console.warn("Could not load the data files, which some commands need.", error);
    }
  }
  for (const each of JSON.parse(take(JSON.stringify(message)))) postMessage(each);
};
try {
  const python = await loading;
  if (self.name === "lesson")
    python.pyimport("kubelab.learn.playground.lesson_page").start("/home/course");
  take = python.pyimport("kubelab.learn.playground.worker").take;
  postMessage({ ready: true });
  waiting.splice(0).forEach(answer);
} catch (error) {
  postMessage({ failed: String(error.message ?? error) });
}
