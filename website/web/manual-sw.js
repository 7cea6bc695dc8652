// Cache the whole manual, including its search index, on the first visit. The build fills in the
// files and the version.
const FILES = "{{files}}";
const manual = keeper("manual", "{{version}}", FILES);

async function install() {
  await manual.inherit();
  // Some hosts redirect an index page to the name of its folder.
  await Promise.all(Object.keys(FILES).map(manual.locate).map(manual.store));
  await skipWaiting();
}

self.addEventListener("install", (event) => event.waitUntil(install()));
self.addEventListener("activate", (event) =>
  event.waitUntil(manual.deleteEarlier().then(() => clients.claim())),
);
self.addEventListener("fetch", (event) => {
  if (event.request.method === "GET" && manual.getDigest(event.request.url)) manual.respond(event);
});
