// Play and Pause. Play reports the passing time to the kernel, and lingers on each new step.

import { button, make } from "./dom.js";

const MIN_LINGER_MS = 2200,
  // This is 200 words a minute.
  WORD_MS = 300,
  FRAME_MS = 100,
  MAX_FRAME_MS = 1000;
const SPEEDS = [0.25, 0.5, 1, 2, 4, 8];

export function measureReadingTime({ what = "", why = "" } = {}) {
  return Math.max(`${what} ${why}`.trim().split(/\s+/).length * WORD_MS, MIN_LINGER_MS);
}

export function createPlayback(send) {
  let timer = null,
    lastTick = 0,
    startsOver = false,
    playing = false;
  const speed = make(
    "select",
    { "aria-label": "Speed" },
    ...SPEEDS.map((value) => make("option", { value, text: `${value}×`, selected: value === 1 })),
  );
  const isPlaying = () => playing;
  const getSpeed = () => (isPlaying() ? Number(speed.value) : 1);
  function tick() {
    const now = performance.now();
    const ms = lastTick ? Math.min(now - lastTick, MAX_FRAME_MS) : FRAME_MS;
    lastTick = now;
    send({ command: "tick", seconds: (ms / 1000) * getSpeed() });
  }
  function setPlaying(wanted) {
    clearTimeout(timer);
    lastTick = 0;
    playing = wanted;
    control.ariaLabel = control.title = playing ? "Pause" : "Play";
  }
  function toggle() {
    setPlaying(!isPlaying());
    if (!isPlaying()) return;
    if (startsOver) send({ command: "replay" });
    else tick();
  }
  // Only a picture schedules the next tick, so a slow kernel never builds up a backlog.
  function onPicture(head) {
    startsOver = head.is_at_end;
    if (!isPlaying()) return;
    clearTimeout(timer);
    if (head.is_over || head.is_last || head.alert || (head.question && !head.question.guess))
      setPlaying(false);
    else {
      if (!head.between_steps) lastTick = 0;
      const lingerMs = measureReadingTime(head.sentence) / getSpeed();
      timer = setTimeout(tick, head.between_steps ? FRAME_MS : lingerMs);
    }
  }
  const control = button("", toggle, { class: "kl-play", "aria-label": "Play", title: "Play" });
  return { control, speed, toggle, setPlaying, getSpeed, onPicture };
}
