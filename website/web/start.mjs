// Start Pyodide from a memory snapshot. This module both creates snapshots (in Node.js) and
// restores them (in the browser).
import create from "./pyodide/pyodide.asm.mjs";
import { loadPyodide } from "./pyodide/pyodide.mjs";
import { ZSTDDecoder } from "./zstddec.mjs";

const PAGE = 65536;
const home = new URL("./pyodide/", import.meta.url);
const indexURL = home.protocol === "file:" ? decodeURIComponent(home.pathname) : home.href;

// Download a file from the site. `onProgress` receives the bytes so far, and the total or 0.
export async function bytes(name, onProgress) {
  const got = await fetch(new URL(name, import.meta.url));
  if (!got.ok) throw new Error(`${name}: ${got.status}`);
  if (!onProgress) return new Uint8Array(await got.arrayBuffer());
  const total = Number(got.headers.get("content-length"));
  let loaded = 0;
  const counter = new TransformStream({
    transform(chunk, output) {
      loaded += chunk.length;
      onProgress({ loaded, total });
      output.enqueue(chunk);
    },
  });
  return new Uint8Array(await new Response(got.body.pipeThrough(counter)).arrayBuffer());
}

export async function unpacked(name, onProgress) {
  const worker = new Worker(new URL("./unpack.mjs", import.meta.url), { type: "module" });
  const reply = new Promise((resolve) => {
    worker.onmessage = ({ data }) => resolve(data);
    worker.onerror = (event) => {
      event.preventDefault();
      resolve({});
    };
  });
  try {
    const packed = await bytes(name, onProgress);
    worker.postMessage(packed);
    const { result } = await reply;
    if (result) return result;
    // The worker has failed, or could not be loaded. Decoding here only costs more memory.
    const decoder = new ZSTDDecoder();
    await decoder.init();
    return decoder.decode(packed);
  } finally {
    worker.terminate();
  }
}

// Call `first` with the initial WebAssembly memory, before any code has run.
const early = (first) => (settings) =>
  create({
    ...settings,
    instantiateWasm: (imports, got) =>
      settings.instantiateWasm(imports, (instance, module) => {
        first(instance.exports.memory, settings);
        got(instance, module);
      }),
  });

// XOR with the initial memory, so that unchanged bytes become zeros and compress well.
function differ(snapshot, fresh) {
  const start = new Uint32Array(snapshot.buffer, snapshot.byteOffset, 2)[1];
  const words = new Uint32Array(snapshot.buffer, snapshot.byteOffset + start, fresh.length);
  for (let i = 0; i < words.length; i++) words[i] ^= fresh[i];
}

// Python's references to Pyodide's JavaScript API are serialized as property paths.
const PLACES = [[], ["_api"]];
const at = (api, names) => names.reduce((place, name) => place[name], api);
function named(api, wanted) {
  for (const place of PLACES) {
    for (const name of Object.keys(Object.getOwnPropertyDescriptors(at(api, place)))) {
      try {
        if (at(api, [...place, name]) === wanted) return [...place, name];
      } catch {
        /* Some getters throw at this stage. */
      }
    }
  }
  throw new Error(`cannot serialize this JavaScript object: ${wanted}`);
}

export async function plain(more = {}) {
  return loadPyodide({ indexURL, ...more });
}

export async function recording(more) {
  let fresh;
  const python = await plain({
    ...more,
    _makeSnapshot: true,
    createPyodideModule: early((memory) => {
      fresh = new Uint32Array(memory.buffer.slice(0));
    }),
  });
  return {
    python,
    snapshot() {
      const made = python.makeMemorySnapshot({ serializer: (object) => named(python, object) });
      differ(made, fresh);
      return made;
    },
  };
}

// Free a buffer by sending it nowhere. After `transfer(0)`, Chromium would keep a buffer that came
// from another worker until its next full garbage collection.
function release(buffer) {
  const { port1, port2 } = new MessageChannel();
  port2.close();
  port1.postMessage(null, [buffer]);
  port1.close();
}

// This empties `snapshot`, because Pyodide would keep it for as long as Python runs.
export async function restored(snapshot, more) {
  let api;
  const python = await plain({
    ...more,
    _loadSnapshot: snapshot,
    _snapshotDeserializer: (names) => at(api.public_api, names),
    createPyodideModule: early((memory, settings) => {
      api = settings.API;
      differ(snapshot, new Uint32Array(memory.buffer));
      memory.grow(Math.max(0, Math.ceil((snapshot.length - memory.buffer.byteLength) / PAGE)));
    }),
  });
  release(snapshot.buffer);
  return python;
}
