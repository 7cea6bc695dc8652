// Cache the front page and the playground for offline use. The build fills in the file list and the
// version. A new version replaces the whole cache.
importScripts("./keep.js");
const { store, respond, alone } = keeper("kubelab", "{{version}}"),
  FILES = "{{files}}";
// These are large, and not every visitor needs them, so they are cached on first use.
const LATER = ["playground.zst", "data.zip", "libraries.zip", "pyodide/python_stdlib.zip"];
const known = new Set([...FILES, ...LATER].map((name) => new URL(name, location).href));
const cacheAll = (names) => Promise.all(names.map(store));

// Download the new version of every file that the visitor has.
async function update() {
  const cached = await Promise.all(LATER.map((name) => caches.match(name)));
  await cacheAll([...FILES, ...LATER.filter((_, index) => cached[index])]);
}

// The first version activates immediately. An update downloads all its files before it activates.
self.addEventListener("install", (event) =>
  event.waitUntil(Promise.resolve(registration.active && update()).then(() => skipWaiting())),
);
self.addEventListener("activate", (event) => event.waitUntil(alone().then(() => clients.claim())));
// A page has finished loading and lists the large files that it used. Cache whatever is missing.
self.addEventListener("message", (event) =>
  event.waitUntil(cacheAll([...FILES, ...LATER.filter((name) => event.data.includes(name))])),
);
self.addEventListener("fetch", (event) => {
  if (event.request.method === "GET" && known.has(event.request.url.split("#")[0])) respond(event);
});
