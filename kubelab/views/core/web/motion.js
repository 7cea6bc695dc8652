// Animate the messages of a step, and then the pieces that move, appear or disappear.

import { SVG } from "./dom.js";

// The duration of one beat. It is shorter if there are several, so that all take at most 0.72 s.
const beatMs = (beats) => (beats > 1 ? Math.min(270, 720 / beats) : 380);
export const LABELS = 3;
const GLIDE_MS = 450;

// Return the progress of a beat's messages at a given time, from 0 to 1.
export function progress(ms, beat, beats) {
  return Math.max(0, Math.min(1, ms / beatMs(beats) - beat + 1));
}

const eased = (t) => t * t * (3 - 2 * t);

export function createMotion(layers) {
  let motion = null;
  const running = new Set();
  function animate(group, keyframes, slow, onEnd) {
    const animation = group.animate(keyframes, {
      duration: GLIDE_MS * slow,
      easing: "ease-in-out",
    });
    const ended = animation.finished.catch(() => {}).then(() => running.delete(ended) && onEnd?.());
    running.add(ended);
  }
  // Move a piece from where it was, or fade it in if it is new.
  function enter(group, from, to, slow) {
    const format = ({ x, y }) => `translate(${x}px, ${y}px)`;
    if (!from) animate(group, { opacity: [0, 1] }, slow);
    else if (to.glides && format(from) !== format(to)) {
      const isOnItsWay = group.getAnimations().length > 0;
      const start = isOnItsWay ? getComputedStyle(group).transform : format(from);
      animate(group, { transform: [start, format(to)] }, slow);
    }
  }
  // Fade a piece out. In the meantime, it no longer stands for anything.
  function leave(group, slow) {
    for (const name of group.getAttributeNames())
      if (name !== "transform") group.removeAttribute(name);
    group.ariaHidden = "true";
    animate(group, { opacity: [1, 0] }, slow, () => group.remove());
  }
  const whenStill = (then) => (running.size ? Promise.all(running).then(then) : then());
  // Finish the current animation, and show its result immediately.
  function rest() {
    const last = motion;
    motion = null;
    if (!last) return;
    cancelAnimationFrame(last.clock);
    for (const traveller of last.travellers) traveller.group.remove();
    last.landed();
  }
  // Animate messages over the old picture. When the last one arrives, `landed` draws the new picture.
  function travel(after, slow, landed) {
    rest();
    const travellers = after.order
      .map((key) => after.pieces[key])
      .filter((piece) => piece.way)
      .map((piece) => {
        const group = document.createElementNS(SVG, "g");
        group.innerHTML = piece.body;
        group.dataset.travels = piece.key;
        group.setAttribute("visibility", "hidden");
        group.setAttribute("transform", `translate(${piece.x} ${piece.y})`);
        layers[piece.layer].append(group);
        const path = document.createElementNS(SVG, "path");
        path.setAttribute("d", piece.way);
        return { piece, group, length: path.getTotalLength() };
      });
    const beats = Math.max(0, ...travellers.map(({ piece }) => piece.beat));
    if (!beats) {
      landed();
      return;
    }
    const begin = performance.now();
    const frame = (now) => {
      const ms = (now - begin) / slow;
      for (const traveller of travellers)
        show(traveller, progress(ms, traveller.piece.beat, beats));
      if (ms >= beats * beatMs(beats)) rest();
      else motion.clock = requestAnimationFrame(frame);
    };
    motion = { travellers, landed, clock: requestAnimationFrame(frame) };
  }
  function show({ piece, group, length }, t) {
    const hidden = t === 0 || (t === 1 && piece.passing);
    group.setAttribute("visibility", hidden ? "hidden" : "visible");
    if (hidden) return;
    const run = t < 1 ? eased(t) * length : length;
    for (const line of group.querySelectorAll(".way")) {
      line.dataset.dash ??= line.getAttribute("stroke-dasharray") ?? "";
      // The rest of the path is one long gap. The pattern needs equal numbers of dashes and gaps.
      const dashes = line.dataset.dash
        ? `${`${line.dataset.dash} `.repeat(Math.ceil(run / 9))}0`
        : run;
      line.setAttribute(
        "stroke-dasharray",
        t < 1 ? `${dashes} ${length + 9}` : line.dataset.dash || "none",
      );
    }
    for (const tip of group.querySelectorAll(".tip"))
      tip.setAttribute("visibility", t < 1 ? "hidden" : "visible");
  }
  return { travel, rest, enter, leave, whenStill };
}
