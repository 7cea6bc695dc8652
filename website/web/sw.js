// Cache the front page, the playground and the visited lessons. The build fills in the values.
const site = keeper("kubelab", "{{version}}", "{{files}}");
// What a visitor gets once Python has started.
const LIVE_FILES = "{{live}}";
// An update leaves these until the visitor next asks for Python.
const LARGE_FILES = "{{large}}";
const SHARED_QUERY = "{{query}}";
const SLOW_NETWORK_MS = 3000;
const NOT_KEPT_PAGE = `<!doctype html><html lang="en"><meta charset="utf-8">
<meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">
<title>No connection · kubelab</title>
<body style="max-width: 36em; margin: 4em auto; padding: 0 1em; font: 17px/1.5 system-ui">
<h1>This page needs a connection</h1>
<p>The site cannot be reached, and this browser has no copy of this page. The lessons that you have
opened before still work, and your work is kept.</p>
<p><a href="">Try again</a> · <a href="${site.locate("lessons/")}">The lessons</a></p>`;

// A page that is neither kept nor reachable says so, instead of leaving it to the browser's error.
function explainFailure({ mode }) {
  if (mode !== "navigate") return undefined;
  const headers = { "Content-Type": "text/html; charset=utf-8" };
  return () => new Response(NOT_KEPT_PAGE, { status: 503, headers });
}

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
  if (request.method !== "GET") return;
  const onFailure = explainFailure(request);
  if (!site.getDigest(request.url)) {
    // The gallery's pages are never kept.
    if (onFailure && request.url.startsWith(site.locate("gallery/")))
      event.respondWith(fetch(request).catch(onFailure));
  } else if (mayBeNewer(request)) event.respondWith(preferNetwork(request).catch(onFailure));
  else site.respond(event, onFailure);
});
