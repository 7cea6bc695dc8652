// Cache the course's files for offline use. JupyterLite's own service worker, which the build
// appends to this file, still handles its API requests.
importScripts("../keep.js");
{
  const { respond, alone } = keeper("course", "{{version}}"),
    OWN = /\/api\/(service-worker-heartbeat|drive|stdin)/;
  self.addEventListener("activate", (event) => event.waitUntil(alone()));
  self.addEventListener("fetch", (event) => {
    const url = new URL(event.request.url);
    if (event.request.method !== "GET" || url.origin !== location.origin || OWN.test(url.pathname))
      return;
    event.stopImmediatePropagation();
    respond(event);
  });
}
