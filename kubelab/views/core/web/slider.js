// The slider of recordings, and of pictures that have their own time axis.

import { make } from "./dom.js";

export function scrubber(send) {
  const box = make("input", {
    type: "range",
    class: "kl-walk",
    min: 1,
    "aria-label": "Position in the history",
    onchange: (e) => send({ command: "scrub", position: Number(e.target.value) }),
  });
  function show({ chapters, position, stops, sentence }) {
    Object.assign(box, { hidden: Boolean(chapters), max: stops || 1, disabled: stops < 2 });
    box.value = position || 1;
    box.ariaValueText = `${position} of ${stops}: ${sentence.what}`;
  }
  return { box, show };
}
