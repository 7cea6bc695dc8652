// Caching for the service workers, each of which begins with this file. `files` has the digest of
// each file's contents, so a new version of the site takes over the files that have not changed.
function keeper(family, version, files) {
  // Several sites can share one origin, so a cache is named after the address that it serves.
  const prefix = `${registration.scope} `;
  const mine = prefix + version;
  const coming = new Map();
  const locate = (name) =>
    new URL(name, location).href.split(/[?#]/)[0].replace(/\/index\.html$/, "/");
  const digests = new Map(Object.entries(files).map(([name, digest]) => [locate(name), digest]));

  async function isCurrent(url, response) {
    const hash = await crypto.subtle.digest("SHA-256", await response.clone().arrayBuffer());
    const digest = new DataView(hash).getBigUint64(0).toString(16).padStart(16, "0");
    return digest === digests.get(url);
  }
  const read = (name) => caches.match(locate(name), { cacheName: mine }).catch(() => {});
  // If storage is full, a file is served without being cached.
  const write = (url, response) =>
    caches
      .open(mine)
      .then((cache) => cache.put(url, response))
      .catch(() => {});
  // While the site is being replaced, the server can send a file of another version. Pages are
  // not compared, because some hosts add to them.
  async function keep(url, response) {
    const isCompared = digests.has(url) && !/(\/|\.html)$/.test(url);
    if (!isCompared || (await isCurrent(url, response))) await write(url, response);
  }
  async function find(url, request) {
    const kept = await read(url);
    if (kept) return { response: kept };
    // The browser's HTTP cache may still have the file of an earlier version.
    const response = await fetch(request, { cache: "no-cache" });
    return { response, stored: response.ok && keep(url, response.clone()) };
  }
  // Concurrent requests for the same file share one download.
  function share(request) {
    const url = locate(request.url);
    const found = Promise.resolve(coming.get(url)).then(() => find(url, request));
    const finished = found.then(({ stored }) => stored).catch(() => {});
    coming.set(url, finished);
    return { found, finished };
  }
  // Until 0.5.0, a cache was named after its family, so only its files tell which site it serves.
  async function* listEarlierCaches() {
    for (const name of await caches.keys()) {
      const isOwn = name.startsWith(prefix);
      if (name === mine || !(isOwn || name.startsWith(`${family} `))) continue;
      const cache = await caches.open(name);
      const urls = (await cache.keys()).map(({ url }) => url);
      const listed = urls.filter((url) => digests.has(locate(url)));
      if (isOwn || listed.length) yield { name, cache, listed, isOwn, urls };
    }
  }
  return {
    locate,
    read,
    getDigest: (name) => digests.get(locate(name)),
    // Download a file into the cache, unless it is there already.
    async store(name) {
      const { response, stored } = await share(new Request(new URL(name, location))).found;
      if (response.status >= 500) throw new Error(`${name}: ${response.status}`);
      if (stored) await Promise.all([response.arrayBuffer(), stored]);
    },
    // Answer a request while its file is still arriving, so that the page can show the progress.
    respond(event, onFailure) {
      const { found, finished } = share(event.request);
      event.respondWith(found.then(({ response }) => response, onFailure));
      event.waitUntil(finished);
    },
    // Copy the unchanged files of earlier versions, and return the addresses of the changed ones.
    async inherit() {
      const changed = [];
      for await (const { cache, listed } of listEarlierCaches())
        for (const key of listed) {
          const url = locate(key);
          const response = await cache.match(key);
          if (await isCurrent(url, response).catch(() => false)) await write(url, response);
          else changed.push(url);
        }
      return changed;
    },
    async deleteEarlier() {
      for await (const { name, cache, listed, isOwn, urls } of listEarlierCaches()) {
        const own = urls.filter(
          (url) => url.startsWith(registration.scope) || listed.includes(url),
        );
        if (isOwn || own.length === urls.length) await caches.delete(name);
        else await Promise.all(own.map((url) => cache.delete(url)));
      }
    },
  };
}
