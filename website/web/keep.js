// Caching for the service workers. Each file is downloaded once per version of the site.
function keeper(family, version) {
  const mine = `${family} ${version}`,
    coming = new Map();
  async function find(name, request) {
    const cache = await caches.open(mine),
      kept = await cache.match(name);
    if (kept) return { response: kept };
    // The browser's HTTP cache may still have the file of an earlier version.
    const response = await fetch(request, { cache: "no-cache" });
    // If storage is full, serve the file without caching it.
    return { response, stored: response.ok && cache.put(name, response.clone()).catch(() => {}) };
  }
  // Concurrent requests for the same file share one download.
  function share(request) {
    const name = request.url.split(/[?#]/)[0];
    const found = Promise.resolve(coming.get(name)).then(() => find(name, request));
    const finished = found.then(({ stored }) => stored).catch(() => {});
    coming.set(name, finished);
    return { found, finished };
  }
  return {
    // Download a file into the cache, unless it is there already.
    async store(name) {
      const { response, stored } = await share(new Request(name)).found;
      if (stored) await Promise.all([response.arrayBuffer(), stored]);
    },
    // Answer a request while its file is still arriving, so that the page can show the progress.
    respond(event) {
      const { found, finished } = share(event.request);
      event.respondWith(found.then(({ response }) => response));
      event.waitUntil(finished);
    },
    // Delete the caches of earlier versions.
    async alone() {
      const names = await caches.keys();
      await Promise.all(
        names
          .filter((name) => name.startsWith(`${family} `) && name !== mine)
          .map((name) => caches.delete(name)),
      );
    },
  };
}
