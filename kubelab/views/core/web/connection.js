// Exchange messages with the kernel, through anything that acts like a widget model.

import { KERNEL_LOST, markBusy, watchKernel } from "./kernel.js";

// How long an unanswered request holds back the ones that wait for it.
const KERNEL_TIMEOUT_MS = 15000;
// The page sends these by itself, so no control is waiting for them.
const AUTOMATIC_COMMANDS = ["here", "fit", "whole", "check"];
const CLICK_MS = 500;

// A served cluster's update waits during a click, because it could replace the pressed button.
function deferDuringClicks(root, signal, listener) {
  const queue = [];
  let timer = null;
  const flush = () => {
    clearTimeout(timer);
    timer = null;
    while (queue.length && !signal.aborted) listener(queue.shift());
  };
  const onPress = () => {
    clearTimeout(timer);
    timer = setTimeout(flush, CLICK_MS);
  };
  root?.addEventListener("pointerdown", onPress, { capture: true, signal });
  return (message) => {
    queue.push(message);
    if (!timer || !message.follows) flush();
  };
}

export function openConnection(model, { root, onMessage, onLost, onReconnect }) {
  const lifetime = new AbortController();
  // Several pages can show one view, so each numbers its requests in its own way.
  const page = Math.random().toString(36).slice(2);
  let timeout = null,
    count = 0,
    awaited = null,
    latest = null;
  const stopWaiting = () => {
    awaited = null;
    clearTimeout(timeout);
    markBusy(root, false);
  };
  const reportLost = () => {
    stopWaiting();
    onLost(KERNEL_LOST);
  };
  const receive = (message) => {
    // The kernel stops following a served cluster for a page that does not answer.
    if (message.ping) return void kernel.post({ command: "pong" });
    const { pushed, done = !pushed } = message;
    if (done === true || done === awaited) stopWaiting();
    if (latest && !awaited) sendLatest(latest);
    onMessage(message, done === true || String(done).startsWith(page));
  };
  const kernel = watchKernel(model, {
    root,
    signal: lifetime.signal,
    onMessage: deferDuringClicks(root, lifetime.signal, receive),
    onLost: reportLost,
    onReconnect,
    matchesReplies: true,
  });
  // While a slider moves, one request is in flight, and only the newest value waits behind it.
  function sendLatest(message) {
    if (latest && latest.name !== message.name) send(latest);
    latest = awaited ? message : null;
    if (!awaited) send(message);
  }
  function send(message, isAutomatic = AUTOMATIC_COMMANDS.includes(message.command)) {
    const waiting = latest;
    latest = null;
    if (waiting && waiting.name !== message.name) send(waiting);
    awaited = `${page}-${++count}`;
    clearTimeout(timeout);
    timeout = setTimeout(stopWaiting, KERNEL_TIMEOUT_MS);
    markBusy(root, true);
    const isSent = (isAutomatic ? kernel.post : kernel.send)({ ...message, id: awaited });
    if (!isSent) reportLost();
  }
  function close() {
    clearTimeout(timeout);
    lifetime.abort();
    kernel.post({ command: "away" });
  }
  return { send, sendLatest, close, isBusy: () => awaited !== null };
}
