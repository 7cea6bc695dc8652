// Cache the course's files for offline use. JupyterLite's own service worker, which the build
// appends to this file, still handles its API requests.
{
  const { respond, inherit, deleteEarlier } = keeper("course", "{{version}}", "{{files}}"),
    OWN = /\/api\/(service-worker-heartbeat|drive|stdin)/;
  self.addEventListener("install", (event) => event.waitUntil(inherit()));
  self.addEventListener("activate", (event) => event.waitUntil(deleteEarlier()));
  self.addEventListener("fetch", (event) => {
    const url = new URL(event.request.url);
    if (event.request.method !== "GET" || url.origin !== location.origin || OWN.test(url.pathname))
      return;
    event.stopImmediatePropagation();
    respond(event);
  });
}
