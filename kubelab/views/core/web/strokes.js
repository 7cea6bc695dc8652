// Recognize a line that the user draws across a picture.

import { SVG } from "./dom.js";

// The minimum length of a cut, and the movement that still counts as a click, in drawing units.
const CUT = 50,
  SLIP = 8;

// A line drawn across the picture cuts links or selects a time range. `send` receives its endpoints.
// It can start anywhere, even on an item. A very short drag still counts as a click.
export function strokes(svg, send, allowed, place) {
  let start = null,
    stroke = null,
    drawn = false;
  const at = (event) => place(event).map(Math.round);
  const far = (to) => Math.hypot(to[0] - start[0], to[1] - start[1]);
  const stop = () => {
    stroke?.remove();
    start = stroke = null;
  };
  svg.addEventListener("pointerdown", (event) => {
    drawn = false;
    const isInList = event.target.closest("[data-scroll]");
    if (allowed() && !event.button && !isInList) start = at(event);
  });
  svg.addEventListener("pointermove", (event) => {
    if (!start) return;
    const to = at(event);
    if (!stroke && far(to) < SLIP) return;
    if (!stroke) svg.setPointerCapture?.(event.pointerId);
    stroke?.remove();
    stroke = document.createElementNS(SVG, "path");
    stroke.setAttribute("class", "kl-stroke");
    stroke.setAttribute("d", `M${start[0]} ${start[1]}L${to[0]} ${to[1]}`);
    svg.append(stroke);
  });
  svg.addEventListener("pointerup", (event) => {
    if (!start) return;
    const from = start,
      to = at(event);
    drawn = Boolean(stroke);
    const long = far(to) >= CUT;
    stop();
    if (drawn && long) send({ command: "stroke", line: [...from, ...to] });
  });
  svg.addEventListener("pointercancel", stop);
  return () => drawn;
}
