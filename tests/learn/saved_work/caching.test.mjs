// The site's service worker, with a fake server and a fake cache. test_browser_storage.py builds
// two versions of a small site, which differ in playground.zst, gallery.mjs and the lesson.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { beforeEach, test } from "node:test";
import { runInNewContext } from "node:vm";

const ORIGIN = "https://school.test";
const WASM = "pyodide/pyodide.asm.wasm";
const LESSON = "lessons/tour/";
let stores, server;

beforeEach(() => {
  stores = new Map();
  server = { version: "old", sent: [], failing: [] };
});

const caches = {
  keys: async () => [...stores.keys()],
  delete: async (name) => stores.delete(name),
  async match(url, { cacheName }) {
    if (stores.get(cacheName)?.has(url)) return new Response(stores.get(cacheName).get(url));
  },
  async open(cacheName) {
    const store = stores.get(cacheName) ?? new Map();
    stores.set(cacheName, store);
    return {
      keys: async () => [...store.keys()].map((url) => ({ url })),
      match: (url) => caches.match(url, { cacheName }),
      put: async (url, response) => store.set(url, await response.text()),
      delete: async (url) => store.delete(url),
    };
  },
};

// Install and activate the worker that the server has now.
async function install(path = "/fall/") {
  const scope = ORIGIN + path;
  const listeners = {};
  async function fetch({ url }) {
    const name = url.slice(scope.length).split("?")[0];
    if (!server.version) throw new TypeError("offline");
    if (server.failing.includes(name)) return new Response("", { status: 503 });
    server.sent.push(name);
    return new Response(readFileSync(`${server.version}/${name}`.replace(/\/$/, "/index.html")));
  }
  runInNewContext(readFileSync(`${server.version}/sw.js`, "utf8"), {
    ...{ URL, Request, Response, caches, fetch, crypto: (await import("node:crypto")).webcrypto },
    location: `${scope}sw.js`,
    registration: { scope },
    self: { addEventListener: (type, listener) => (listeners[type] = listener) },
    clients: { claim() {} },
    skipWaiting() {},
    setTimeout() {},
  });
  async function dispatch(type, fields) {
    const pending = [];
    const wait = (promise) => pending.push(promise);
    listeners[type]({ ...fields, waitUntil: wait, respondWith: wait });
    return (await Promise.all(pending))[0];
  }
  server.sent = [];
  await dispatch("install");
  await dispatch("activate");
  return {
    visit: (isLive) => dispatch("message", { data: { files: [LESSON, "gallery.mjs"], isLive } }),
    async get(name) {
      const mode = name.endsWith("/") && "navigate";
      const request = { method: "GET", url: scope + name, mode };
      return (await dispatch("fetch", { request }))?.text();
    },
  };
}

test("a visited lesson opens offline, and costs no Python", async () => {
  const worker = await install();
  await worker.visit(false);
  assert.deepEqual(server.sent, [LESSON, "gallery.mjs"]);
  server.version = null;
  assert.equal(await worker.get(LESSON), "old");
});

test("a page that is not kept says that it needs a connection, and a script just fails", async () => {
  const worker = await install();
  const pages = [LESSON, "play/", "gallery/"];
  server.version = null;
  for (const name of pages) assert.match(await worker.get(name), /needs a connection/);
  await assert.rejects(worker.get("gallery.mjs"));
  // The manual and the notebooks have workers of their own.
  assert.equal(await worker.get("manual/"), undefined);
  server.version = "old";
  for (const name of pages) assert.match(await worker.get(name), /^(old|same)$/);
});

test("an update downloads the small files that changed, and keeps the unchanged ones", async () => {
  await (await install()).visit(true);
  server.version = "new";
  const worker = await install();
  assert.equal(await worker.get(WASM), "same");
  assert.deepEqual(server.sent.sort(), ["gallery.mjs", LESSON]);
  assert.equal(await worker.get("playground.zst"), "new");
  assert.equal(stores.size, 1);
});

test("a new page gets new scripts, and a failed update leaves the old version whole", async () => {
  const worker = await install();
  await worker.visit(true);
  server.version = "new";
  assert.deepEqual([await worker.get(LESSON), await worker.get("gallery.mjs?2")], ["new", "new"]);
  server.failing = ["gallery.mjs"];
  await assert.rejects(install());
  server.version = null;
  for (const name of [LESSON, "gallery.mjs", "playground.zst"])
    assert.equal(await worker.get(name), "old");
});

test("a file of another version is not kept", async () => {
  server.version = "new";
  const worker = await install();
  for (const version of ["old", "new"]) {
    server.version = version;
    assert.equal(await worker.get("playground.zst"), version);
  }
});

test("sites beside and above another one leave its cache alone", async () => {
  const fall = await install();
  await fall.visit(true);
  server.version = "new";
  for (const path of ["/spring/", "/"]) await (await install(path)).visit(true);
  server.version = null;
  assert.equal(await fall.get("playground.zst"), "old");
});

test("the cache of 0.5.0 is taken over, but not that of another site", async () => {
  stores.set("kubelab 01", new Map([[`${ORIGIN}/fall/${WASM}`, "same"]]));
  stores.set("kubelab 02", new Map([[`${ORIGIN}/spring/${WASM}`, "same"]]));
  const worker = await install();
  server.version = null;
  assert.equal(await worker.get(WASM), "same");
  // A site that still has 0.5.0 deletes every other cache with such a name.
  const names = [...stores.keys()].filter((name) => name.startsWith("kubelab "));
  assert.deepEqual(names, ["kubelab 02"]);
});
