// The view's keyboard shortcuts.

const KEYS = {
  ArrowRight: "step",
  n: "step",
  ArrowLeft: "back",
  b: "back",
  Home: "first",
  End: "now",
};
// A presenter's clicker sends these. Outside of full screen, they scroll the page.
const CLICKER_KEYS = { PageDown: "step", PageUp: "back" };

// Return the command for a key, or null.
export function command(key) {
  return KEYS[key] ?? (globalThis.document?.fullscreenElement && CLICKER_KEYS[key]) ?? null;
}

export function watchKeys({ root, parts, open, send, toggle }, signal) {
  const keys = {
    o: () => root.querySelector('g[tabindex="0"]')?.focus(),
    w: () => toggle("why"),
    t: () => toggle("table"),
    p: () => toggle("projector"),
    "?": () => toggle("help"),
    r: () => toggle("revealed"),
    f: () => send({ command: "fork" }),
    c: () => send({ command: "zoom" }),
    u: () => send({ command: "undo" }),
    U: () => send({ command: "redo" }),
    e: () => parts.tools.finish.hidden || send({ command: "finish" }),
    Escape: () => {
      if (!parts.controls.refusal.box.hidden) {
        parts.controls.refusal.hide();
        return;
      }
      if (parts.tools.more.open) {
        parts.tools.closeMenu();
        return;
      }
      if (parts.sentence.details?.close() || parts.questions.closeList()) return;
      const panel = ["help", "details"].find((name) => open[name]);
      if (panel) {
        toggle(panel);
        if (panel === "details") parts.details.returnToPicture();
        root.focus({ preventScroll: true });
        return;
      }
      if (parts.task?.putAway() || parts.dock.putAway()) return;
      root.blur();
      document.activeElement?.blur?.();
    },
  };
  root.addEventListener(
    "keydown",
    (event) => {
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      if (["INPUT", "SELECT", "TEXTAREA"].includes(event.target.tagName) && event.key !== "Escape")
        return;
      // Beside a task's files, there is no player for the keys to stand for.
      if (root.dataset.layout === "files" && event.key !== "Escape") return;
      const verb = command(event.key);
      if (verb === "step") parts.tools.step();
      else if (verb === "first") parts.tools.goHome();
      else if (verb) send({ command: verb });
      else if (
        event.key === " " &&
        event.target.tagName !== "BUTTON" &&
        event.target.tagName !== "SUMMARY"
      )
        parts.playback.toggle();
      else if (keys[event.key]) keys[event.key]();
      else return;
      event.preventDefault();
    },
    { signal },
  );
}
