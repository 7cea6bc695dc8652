// The page of `kubelab dashboard`: the views' front end, with a WebSocket in place of a kernel.

import { render } from "../core/web/view.js";

const RECONNECT_MS = 3000;
// A command that runs for longer than this gets a button that cancels it.
const SLOW_MS = 1000;
const CONNECTED =
  "Commands from kubectl and Helm appear here. Looking back does not stop the cluster.";
const DISCONNECTED =
  "Not connected. If the cluster has stopped, start it and run “kubelab dashboard” again.";

function mountWorkbench(socket, el) {
  const cancel = document.querySelector("#cancel");
  let timer = null,
    awaited = null;
  const hideCancel = () => {
    clearTimeout(timer);
    timer = null;
    cancel.hidden = true;
  };
  cancel.onclick = () => socket.send(JSON.stringify({ command: "cancel" }));
  const model = {
    silence: "The cluster is still busy with the last command.",
    get: () => null,
    on(_, listener) {
      socket.onmessage = ({ data }) => {
        const message = JSON.parse(data);
        if (message.done === true || message.done === awaited) hideCancel();
        listener(message);
      };
    },
    off() {
      socket.onmessage = null;
    },
    send(message) {
      if (socket.readyState !== WebSocket.OPEN) return;
      socket.send(JSON.stringify(message));
      if (!message.id) return;
      awaited = message.id;
      timer ??= setTimeout(() => cancel.removeAttribute("hidden"), SLOW_MS);
    },
  };
  const controller = new AbortController();
  const { signal } = controller;
  socket.addEventListener("close", hideCancel);
  const remove = render({ model, el, signal });
  // A hidden tab gets no updates, so it costs the cluster nothing.
  const reportVisibility = () => model.send({ command: document.hidden ? "away" : "here" });
  document.addEventListener("visibilitychange", reportVisibility, { signal });
  if (document.hidden) reportVisibility();
  return () => {
    controller.abort();
    remove();
  };
}

// The last picture stays until a new connection replaces it.
function connectToCluster(removePrevious) {
  const [status, main] = document.querySelectorAll("#status, main");
  const socket = new WebSocket(location.origin.replace("http", "ws") + location.pathname);
  let remove = removePrevious;
  socket.onopen = () => {
    remove?.();
    main.inert = false;
    status.textContent = CONNECTED;
    remove = mountWorkbench(socket, main);
  };
  socket.onclose = () => {
    main.inert = true;
    if (status.textContent !== DISCONNECTED) status.textContent = DISCONNECTED;
    setTimeout(connectToCluster, RECONNECT_MS, remove);
  };
}

function followColorScheme() {
  const dark = matchMedia("(prefers-color-scheme: dark)");
  dark.onchange = () => {
    document.body.dataset.jpThemeLight = String(!dark.matches);
  };
  dark.onchange();
}

followColorScheme();
connectToCluster();
