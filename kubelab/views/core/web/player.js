// Play recorded pictures without a kernel: `recorded` imitates a widget's model.

import { applied } from "./updates.js";
import { render } from "./view.js";

export function recorded(records) {
  const played = records.map(({ width, steps }) => {
    let last = null;
    const frames = steps.map(([start, land]) => {
      const before = start && applied(last, start);
      last = applied(before ?? last, land);
      return { before, land: last };
    });
    return { width, frames };
  });
  let record = played[0],
    at = 0,
    tell = () => {},
    choice = "",
    number = 0;
  const whole = (picture) => ({
    ...picture,
    number: ++number,
    base: 0,
    changed: Object.values(picture.pieces),
  });
  const moves = {
    step: () => at + 1,
    tick: () => at + 1,
    guess: () => at + 1,
    chapter: (m) => record.frames.findIndex((f) => f.land.head.chapters?.at === m.index),
    back: () => at - 1,
    first: () => 0,
    replay: () => 0,
    now: () => record.frames.length - 1,
    finish: () => record.frames.length - 1,
    scrub: (m) => m.position - 1,
    jump: (m) => record.frames.findIndex((f) => f.land.head.focus === m.event),
  };
  return {
    get: () => whole(record.frames[at].land),
    on: (_, heard) => {
      tell = heard;
    },
    off() {
      tell = () => {};
    },
    send(message) {
      if (message.width) record = played.findLast((one) => one.width <= message.width) ?? played[0];
      const to = moves[message.command]?.(message) ?? at,
        fresh = ["step", "tick", "guess"].includes(message.command) && to === at + 1;
      // A recorded question is the first step, and any other way of leaving it skips the prediction.
      if (at === 0) choice = message.command === "guess" ? message.value : "";
      if (to >= 0 && to < record.frames.length) at = to;
      const { before, land } = record.frames[at];
      const head = { ...land.head, is_last: at === record.frames.length - 1 };
      Object.assign(head, {
        is_at_end: head.is_last && at > 0 && !head.verdicts,
        can_continue: false,
      });
      if (head.verdicts) head.experiment = head.verdicts[choice];
      setTimeout(() =>
        tell({
          start: fresh && before ? whole(before) : undefined,
          update: whole({ ...land, head }),
        }),
      );
    },
  };
}

// An exported page contains its own recording, so load it right away.
const record = globalThis.document?.getElementById("record");
if (record) {
  document.body.dataset.jpThemeLight = String(!matchMedia("(prefers-color-scheme: dark)").matches);
  render({
    model: recorded(JSON.parse(record.textContent)),
    el: document.getElementById("view"),
    signal: new AbortController().signal,
  });
}
