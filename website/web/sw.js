// Cache the front page, the playground and the visited lessons. The build fills in the values.
const site = keeper("kubelab", "{{version}}", "{{files}}");
// What a visitor gets once Python has started.
const LIVE_FILES = "{{live}}";
// An update leaves these until the visitor next asks for Python.
const LARGE_FILES = "{{large}}";
const SHARED_QUERY = "{{query}}";
const SLOW_NETWORK_MS = 3000;

// If one of these downloads fails, the earlier version stays in use.
async function update() {
  const large = LARGE_FILES.map(site.locate);
  const changed = await site.inherit();
  await Promise.all(changed.filter((url) => !large.includes(url)).map(site.store));
}

// A page may be newer than this worker, and then has other queries for its scripts and recordings.
// The playground's scripts have none, so its page comes from the same cache as they do.
function mayBeNewer({ mode, url }) {
  if (mode === "navigate") return site.locate(url) !== site.locate("play/");
  return !["", SHARED_QUERY, `?${site.getDigest(url)}`].includes(new URL(url).search);
}

async function preferNetwork(request) {
  const kept = await site.read(request.url);
  const download = fetch(request, { cache: "no-cache" });
  if (!kept) return download;
  const timeout = new Promise((done) => {
    if (request.mode === "navigate") setTimeout(done, SLOW_NETWORK_MS);
  });
  const response = await Promise.race([download.catch(() => null), timeout]);
  return response && response.status < 400 ? response : kept;
}

self.addEventListener("install", (event) => event.waitUntil(update().then(() => skipWaiting())));
self.addEventListener("activate", (event) =>
  event.waitUntil(site.deleteEarlier().then(() => clients.claim())),
);
// A page lists the files that it needs in order to open offline.
self.addEventListener("message", (event) => {
  const { files = [], isLive } = event.data;
  const names = [...files.filter(site.getDigest), ...(isLive ? LIVE_FILES : [])];
  event.waitUntil(Promise.allSettled(names.map(site.store)));
});
self.addEventListener("fetch", (event) => {
  const { request } = event;
  if (request.method !== "GET" || !site.getDigest(request.url)) return;
  if (mayBeNewer(request)) event.respondWith(preferNetwork(request));
  else site.respond(event);
});
