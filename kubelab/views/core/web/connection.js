// Exchange messages with the kernel, through anything that acts like a widget model.

// How long to wait for the kernel before reporting that it is not responding.
const KERNEL_TIMEOUT_MS = 15000;
// The kernel statuses in which the view's Python state is lost.
const GONE = ["restarting", "autorestarting", "terminating", "dead"];

export function openConnection(model, { onMessage, onBusy, onLost }) {
  let timeout = null;
  const stopWaiting = () => {
    clearTimeout(timeout);
    onBusy(false);
  };
  const onSilence = () => {
    stopWaiting();
    onLost("The kernel is not responding. Wait for it to finish, or run the cell again.");
  };
  // If the page exposes the kernel's status, report a lost kernel without waiting for a click.
  const kernel = model.widget_manager?.kernel;
  const onStatus = (_, status) => {
    if (GONE.includes(status))
      onLost("The kernel has stopped or restarted, so run the cell again.");
  };
  const receive = (message) => {
    stopWaiting();
    onMessage(message);
  };
  kernel?.statusChanged?.connect(onStatus);
  model.on("msg:custom", receive);
  function send(message) {
    clearTimeout(timeout);
    timeout = setTimeout(onSilence, KERNEL_TIMEOUT_MS);
    onBusy(true);
    // Sending throws an exception if the kernel is gone.
    try {
      model.send(message);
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
  return { send, close };
}
