// A page's side of the service worker (sw.js): its updates, and what it has in its cache.
const SITE_URL = new URL("./", import.meta.url).href;
const UPDATE_CHECK_MS = 3000;

// A browser may have no service workers, or forbid even looking at them.
export const serviceWorkers = (() => {
  try {
    return navigator.serviceWorker;
  } catch {
    return null;
  }
})();

export const waitAtMost = (milliseconds, promise) =>
  Promise.race([promise, new Promise((done) => setTimeout(done, milliseconds))]);

// Resolves to whether a worker has taken over.
async function waitForActivation(worker) {
  while (!["activated", "redundant"].includes(worker.state))
    await new Promise((done) => worker.addEventListener("statechange", done, { once: true }));
  return worker.state === "activated";
}

// Resolves to this site's active service worker, if the browser allows one.
export async function registerServiceWorker() {
  try {
    const registration = await serviceWorkers.register(`${SITE_URL}sw.js`);
    await waitForActivation(registration.installing ?? registration.waiting ?? registration.active);
    return registration.active;
  } catch {
    return null;
  }
}

export async function keepOffline(files, isLive = false) {
  (await registerServiceWorker())?.postMessage({ files, isLive });
}

// After an update of the site, the cache has an older Python until its service worker is replaced.
// Resolves to false if there is an update that could not be downloaded.
export async function finishUpdate() {
  const registration = await serviceWorkers?.getRegistration().catch(() => null);
  if (registration?.scope !== SITE_URL || !registration.active) return true;
  // This fails if the reader is offline.
  await waitAtMost(UPDATE_CHECK_MS, Promise.allSettled([registration.update()]));
  return waitForActivation(registration.installing ?? registration.waiting ?? registration.active);
}

// Return how many bytes going live would download, or Infinity if that is unknown.
export async function measureDownload() {
  try {
    const hasCache = (await finishUpdate()) && serviceWorkers?.controller;
    const { files } = await (await fetch(`${SITE_URL}download.json`)).json();
    const names = hasCache ? await caches.keys() : [];
    const cacheName = names.find((name) => name.startsWith(`${SITE_URL} `));
    let bytes = 0;
    for (const [name, size] of Object.entries(files))
      if (!cacheName || !(await caches.match(SITE_URL + name, { cacheName }))) bytes += size;
    return bytes;
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
