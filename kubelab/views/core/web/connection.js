// Exchange messages with the kernel, through anything that acts like a widget model.

// How long to wait for the kernel before reporting that it is not responding.
const KERNEL_TIMEOUT_MS = 15000;
// The kernel statuses in which the view's Python state is lost.
const GONE = ["restarting", "autorestarting", "terminating", "dead"];

export function openConnection(model, { onMessage, onBusy, onLost }) {
  // Several pages can show one view, so each numbers its requests in its own way.
  const page = Math.random().toString(36).slice(2);
  let timeout = null,
    count = 0,
    awaited = null,
    latest = null;
  const stopWaiting = () => {
    awaited = null;
    clearTimeout(timeout);
    onBusy(false);
  };
  const onSilence = () => {
    stopWaiting();
    onLost(
      model.silence ??
        "The kernel is not responding. Wait, or run the cell again, after the first one.",
    );
  };
  // If the page exposes the kernel's status, report a lost kernel without waiting for a click.
  const kernel = model.widget_manager?.kernel;
  const onStatus = (_, status) => {
    if (GONE.includes(status))
      onLost("The kernel has stopped or restarted, so run the cell again, after the first one.");
  };
  const receive = (message) => {
    const { pushed, done = !pushed } = message;
    if (done === true || done === awaited) stopWaiting();
    if (latest && !awaited) sendLatest(latest);
    onMessage(message, done === true || String(done).startsWith(page));
  };
  kernel?.statusChanged?.connect(onStatus);
  model.on("msg:custom", receive);
  // While a slider moves, one request is in flight, and only the newest value waits behind it.
  function sendLatest(message) {
    if (latest && latest.name !== message.name) send(latest);
    latest = awaited ? message : null;
    if (!awaited) send(message);
  }
  function send(message) {
    const waiting = latest;
    latest = null;
    if (waiting && waiting.name !== message.name) send(waiting);
    awaited = `${page}-${++count}`;
    clearTimeout(timeout);
    timeout = setTimeout(onSilence, KERNEL_TIMEOUT_MS);
    onBusy(true);
    // Sending throws an exception if the kernel is gone.
    try {
      model.send({ ...message, id: awaited });
    } catch {
      onSilence();
    }
  }
  function close() {
    clearTimeout(timeout);
    model.off("msg:custom", receive);
    // Sending fails if the view is already closed, but then the kernel does not need to know.
    try {
      model.send({ command: "away" });
    } catch {
      /* closed */
    }
    kernel?.statusChanged?.disconnect(onStatus);
  }
  return { send, sendLatest, close, isBusy: () => awaited !== null };
}
