// Cache the whole manual, including its search index, on the first visit. The build prepends
// keep.js and fills in the file list and the version.
const { store, respond, alone } = keeper("manual", "{{version}}");
const FILES = "{{files}}";
const known = new Set(FILES.map((name) => new URL(name, location).href));

self.addEventListener("install", (event) => {
  event.waitUntil(Promise.all(FILES.map(store)).then(() => skipWaiting()));
});
self.addEventListener("activate", (event) => event.waitUntil(alone().then(() => clients.claim())));
self.addEventListener("fetch", (event) => {
  if (event.request.method === "GET" && known.has(event.request.url.split(/[?#]/)[0])) {
    respond(event);
  }
});
