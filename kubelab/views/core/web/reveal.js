// Bring a new view into sight after Shift+Enter, which in JupyterLab scrolls on to the next cell.

// JupyterLab keeps following the next cell while the output grows, so one scroll is not enough.
const DELAYS_MS = [0, 150, 400, 900];
const FIRST_PART = ".kl-task-bar, .kl-headline";
// A highlighted piece outweighs this many that have only changed. Each keeps this far from an edge.
const MAIN_WEIGHT = 4,
  MARGIN_PX = 6;
const SCROLL_LABEL_PX = 16;

const getIndex = (cell) => Number(cell?.dataset.windowedListIndex);
const getPrompt = (cell) => cell.querySelector(".jp-InputPrompt")?.textContent ?? "";
const getCount = (cell) => Number(getPrompt(cell).match(/\d+/)?.[0]);

// Shift+Enter activates the next cell. Run All activates the last one, and also runs it.
function wasRunAlone(cell, pane, cellCount) {
  const next = pane.querySelector(".jp-Cell.jp-mod-active");
  if (getIndex(next) !== getIndex(cell) + 1) return false;
  const hasRunToo = getPrompt(next).includes("*") || getCount(next) === getCount(cell) + 1;
  return getIndex(next) < cellCount - 1 || !hasRunToo;
}

// Tab would go on from the next cell, and so skip the question. Taking the focus at once would make
// the next Shift+Enter run the same cell again.
function leadTabToQuestion(root) {
  const watch = new AbortController();
  const options = { capture: true, signal: watch.signal };
  const onKey = (event) => {
    if (event.key === "Shift") return;
    watch.abort();
    const choice = root.querySelector(".kl-option");
    if (!choice || event.key !== "Tab" || event.shiftKey || !event.target.matches(".jp-Cell"))
      return;
    event.preventDefault();
    event.stopPropagation();
    choice.focus();
  };
  addEventListener("keydown", onKey, options);
  addEventListener("pointerdown", () => watch.abort(), options);
}

export function revealView(root, model) {
  const [cell, pane] = [".jp-Cell", ".jp-WindowedPanel-outer"].map((one) => root.closest(one));
  if (!cell || !pane || cell.querySelector(".kl") !== root) return;
  if (!wasRunAlone(cell, pane, model.widget_manager?.context?.model?.cells?.length)) return;
  // The reader may have scrolled elsewhere while the cell was running.
  const [box, visible] = [cell, pane].map((one) => one.getBoundingClientRect());
  if (box.bottom < visible.top - visible.height || box.top > visible.bottom) return;
  if (root.querySelector(".kl-option")) leadTabToQuestion(root);
  const watch = new AbortController();
  for (const type of ["wheel", "keydown", "pointerdown"])
    addEventListener(type, () => watch.abort(), { capture: true, signal: watch.signal });
  for (const delay of DELAYS_MS)
    setTimeout(() => {
      // The text below a question gives its answer, so that text stays out of sight.
      const block = root.querySelector(".kl-option") ? "end" : "nearest";
      if (watch.signal.aborted) return;
      root.scrollIntoView({ block });
      // If not everything fits, the task or the question comes first.
      cell.querySelector(FIRST_PART)?.scrollIntoView({ block: "nearest" });
      if (delay === DELAYS_MS.at(-1)) watch.abort();
    }, delay);
}

// Scroll a tall picture to where most of a step is: its subject, its actor and what it has changed.
export function revealSubject(holder, { pieces, head, width, height }, previous) {
  if (!holder.hasAttribute("data-scrolls")) return;
  const scale = holder.firstChild.clientHeight / height;
  const room = holder.clientHeight;
  const isSameView = previous?.head.tab === head.tab && previous?.width === width;
  const marks = [...holder.querySelectorAll("g[data-key]")].flatMap((group) => {
    const piece = pieces[group.dataset.key] ?? {};
    const isMain = piece.acts || piece.ring || piece.name === head.subject;
    const hasChanged = isSameView && previous.pieces[piece.key]?.body !== piece.body;
    if (!(isMain || hasChanged || piece.way)) return [];
    const box = group.getBBox();
    const top = (piece.y + box.y) * scale - MARGIN_PX;
    const bottom = top + Math.min(box.height * scale + 2 * MARGIN_PX, room);
    return { top, bottom, weight: isMain ? MAIN_WEIGHT : 1 };
  });
  const weigh = (offset) =>
    marks
      .filter(({ top, bottom }) => top >= offset - 2 * MARGIN_PX && bottom <= offset + room + 1)
      .reduce((sum, { weight }) => sum + weight, 0);
  const offsets = [0, holder.scrollTop, ...marks.map(({ bottom }) => bottom - room)];
  holder.scrollTop = offsets.reduce((best, one) => (weigh(one) > weigh(best) ? one : best));
}

// Scroll a tall picture down to the button that applies the preview which a control has changed.
export function revealApply(holder, controlName) {
  const apply = holder.querySelector("button[data-style=primary]");
  if (!apply || !holder.hasAttribute("data-scrolls")) return;
  // A slider or a field must not move away while it is in use.
  if (holder.querySelector(`input[data-input="${CSS.escape(controlName)}"]`)) return;
  const hidden = apply.getBoundingClientRect().bottom - holder.getBoundingClientRect().bottom;
  holder.scrollTop += Math.max(hidden + SCROLL_LABEL_PX + MARGIN_PX, 0);
}
