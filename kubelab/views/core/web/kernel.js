// Send a widget's messages, and say beside the control that was used why no reply comes.
// Silence alone never counts as a lost kernel, because a kernel that runs a cell is silent too.

export const KERNEL_LOST =
  "The kernel has stopped, so run the cell again. If there are code cells above it, run the top one first.";
// A dropped connection can look like silence, and running the cell again may then discard work.
const KERNEL_SILENT =
  "The kernel has not answered yet. It may be busy or unreachable. Run the cell again only if the kernel has restarted.";
const SERVER_UNREACHABLE =
  "The Jupyter server cannot be reached. Check your connection, or launch it again in this browser.";
const SILENCE_MS = 5000;
// On a slow computer, a task's checks can take this much longer without anything being wrong.
const CHECK_MS = 25_000;
// The kernel statuses in which a widget's Python state is lost.
const LOST_STATUSES = ["restarting", "autorestarting", "terminating", "dead"];
// The widgets that show the notice have different style sheets.
const NOTICE_STYLE = `box-sizing: border-box; padding: 4px 10px; white-space: normal;
  background: var(--kl-tint-alarm); color: var(--kl-ink);`;
const BUBBLE_STYLE = `position: absolute; left: 0; top: 0; z-index: 12; width: min(30em, 90%);
  border: 1px solid var(--kl-alarm); border-radius: 8px; pointer-events: none;`;
const PROGRESS_STYLE = `position: absolute; z-index: 12; display: grid; place-items: center;
  box-sizing: border-box; padding: 0 8px; white-space: nowrap; pointer-events: none;
  border: 1px solid var(--kl-edge); border-radius: 7px; background: var(--kl-soft); color: var(--kl-ink);`;

// A hint runs the checks too, to find the first goal that is not met.
const runsChecks = (message) => ["check", "hint"].includes(message.do) || message.text === "check";

function measureControl(control, root) {
  const [box, frame] = [control, root].map((node) => node.getBoundingClientRect());
  return new DOMRect(box.x - frame.x, box.y - frame.y, box.width, box.height);
}

// A group of controls with `data-has-notice` provides a place for the notice, in `data-notice`.
function placeKernelNotice(notice, root, { control, lastOffset }) {
  const slot = control.closest("[data-has-notice]:not([hidden])")?.querySelector("[data-notice]");
  notice.style.cssText = slot ? NOTICE_STYLE : NOTICE_STYLE + BUBBLE_STYLE;
  (slot ?? root).append(notice);
  if (slot) return;
  if (getComputedStyle(root).position === "static") root.style.position = "relative";
  const offset = control.getClientRects().length ? measureControl(control, root) : lastOffset;
  const below = offset.bottom + 4;
  const above = offset.top - notice.offsetHeight - 4;
  const pane = root.closest(".jp-WindowedPanel-outer")?.getBoundingClientRect();
  const visibleHeight = (pane?.bottom ?? innerHeight) - root.getBoundingClientRect().top;
  const fitsBelow = below + notice.offsetHeight <= Math.min(root.clientHeight, visibleHeight);
  notice.style.left = `${Math.min(offset.left, root.clientWidth - notice.offsetWidth - 4)}px`;
  notice.style.top = `${fitsBelow ? below : above}px`;
  if (!fitsBelow && above < 0) notice.style.cssText = NOTICE_STYLE;
}

function createKernelNotice(root, signal) {
  const notice = document.createElement("div");
  notice.className = "kl-kernel-notice";
  notice.role = "alert";
  let used = null;
  // An entry of a menu is gone by the time that the notice appears, so it is measured now.
  function onUse({ target }) {
    const control = target === root ? (root.querySelector(".kl-main") ?? root) : target;
    used = { control, lastOffset: measureControl(control, root) };
    if (notice.parentNode === root) notice.remove();
  }
  for (const type of ["click", "keydown", "change"])
    root.addEventListener(type, onUse, { capture: true, signal });
  function show(text) {
    notice.textContent = text;
    if (used) placeKernelNotice(notice, root, used);
  }
  // Progress is no warning, and lies on the control itself, where it covers no goal.
  function showProgress(text) {
    if (!used) return;
    const { right, top, width, height } = used.lastOffset;
    notice.textContent = text;
    notice.style.cssText = `${PROGRESS_STYLE} top: ${top - root.clientTop}px; min-height: ${height}px;`;
    if (getComputedStyle(root).position === "static") root.style.position = "relative";
    if (used.control.matches("button")) notice.style.minWidth = `${width}px`;
    root.append(notice);
    notice.style.left = `${Math.max(0, right - root.clientLeft - notice.offsetWidth)}px`;
  }
  return { show, showProgress, hide: () => notice.remove() };
}

// Show that a widget is working, once that has lasted long enough to be noticed (see working.css).
export function markBusy(root, isBusy) {
  if (isBusy) root?.setAttribute("aria-busy", "true");
  else root?.removeAttribute("aria-busy");
}

// `send` is for what the user asks for, and `post` for messages that need no notice. Both return
// false if the kernel is lost. Any message or new state from the kernel counts as a reply.
// `onMessage` gets the kernel's messages. A host without a kernel words its own `model.silence`.
// `onReconnect` is called after a dropped connection, with which messages may have been lost.
// The root is busy until any reply comes, unless the caller `matchesReplies` with its requests.
export function watchKernel(model, options = {}) {
  const { root, signal, onLost, onMessage, onReconnect, matchesReplies } = options;
  const setBusy = (isBusy) => matchesReplies || markBusy(root, isBusy);
  const kernel = model.widget_manager?.kernel;
  const notice = root && createKernelNotice(root, signal);
  const watch = { send, post, isLost: false };
  let timer = null;
  function onReply() {
    if (watch.isLost) return;
    clearTimeout(timer);
    timer = null;
    setBusy(false);
    notice?.hide();
  }
  function receive(message) {
    // A served cluster's updates go on while a cell keeps the kernel from answering.
    if (!message?.follows) onReply();
    onMessage?.(message);
  }
  function onSilence(isChecking) {
    const isCutOff = ["connecting", "disconnected"].includes(kernel?.connectionStatus);
    if (isChecking && !isCutOff) {
      notice?.showProgress("Checking…");
      // Only a kernel can be held up by something else, such as a cell.
      if (!model.silence) timer = setTimeout(onSilence, CHECK_MS, false);
      return;
    }
    notice?.show(isCutOff ? SERVER_UNREACHABLE : (model.silence ?? KERNEL_SILENT));
  }
  function markLost() {
    if (watch.isLost) return;
    watch.isLost = true;
    clearTimeout(timer);
    setBusy(false);
    if (signal?.aborted) return;
    // JupyterLab ignores Run until it sees that the session is gone, which can take ten seconds.
    const sessions = model.widget_manager?.context?.sessionContext?.sessionManager;
    sessions?.refreshRunning().catch(() => {});
    onLost?.(KERNEL_LOST);
    if (timer !== null) notice?.show(KERNEL_LOST);
  }
  function checkStatus() {
    if (kernel?.isDisposed || LOST_STATUSES.includes(kernel?.status)) markLost();
  }
  function checkConnection(_, status) {
    if (status !== "connected" || watch.isLost) return;
    // The reply for which a notice is waiting may never come.
    onReply();
    onReconnect?.();
  }
  function post(message, buffers) {
    checkStatus();
    try {
      if (!watch.isLost) model.send(message, undefined, buffers);
    } catch {
      markLost();
    }
    return !watch.isLost;
  }
  function send(message, buffers) {
    clearTimeout(timer);
    timer = setTimeout(onSilence, SILENCE_MS, runsChecks(message));
    setBusy(true);
    if (post(message, buffers)) return true;
    clearTimeout(timer);
    setBusy(false);
    notice?.show(KERNEL_LOST);
    return false;
  }
  const signals = [kernel?.statusChanged, kernel?.disposed].filter(Boolean);
  for (const each of signals) each.connect(checkStatus);
  kernel?.connectionStatusChanged?.connect(checkConnection);
  model.on("change:whole", onReply);
  // The hosts without a kernel keep only the last listener.
  model.on("msg:custom", receive);
  signal?.addEventListener("abort", () => {
    clearTimeout(timer);
    for (const each of signals) each.disconnect(checkStatus);
    kernel?.connectionStatusChanged?.disconnect(checkConnection);
    model.off("change:whole", onReply);
    model.off("msg:custom", receive);
  });
  return watch;
}
