// An object's YAML, with an author beside each value. `yaml_panel.py` writes the lines.

import { button, listen, make, put } from "./dom.js";

const COPIED_MS = 2000;

export function createYaml(send, revealPicture) {
  const headline = make("span", { class: "kl-yaml-headline" });
  const counts = make("div", { class: "kl-counts", role: "group", "aria-label": "Authors" });
  const notes = make("div", { class: "kl-yaml-notes" });
  const list = make("div", { class: "kl-yaml", role: "group", "aria-label": "YAML" });
  const box = make("div", {}, notes, list);
  const unfolded = new Set();
  let content = null,
    drawn = "",
    filter = "",
    // The line that Tab leads to, and those that were last scrolled into sight.
    current = "",
    revealed = "";
  const listButtons = () => [...list.querySelectorAll("button[data-line]")];
  const explain = (line) => send({ command: "explain", line });

  function reset() {
    unfolded.clear();
    filter = current = revealed = "";
  }

  function show(next) {
    if (JSON.stringify(next ?? null) === drawn) return;
    [content, drawn] = [next, JSON.stringify(next ?? null)];
    if (!content?.counts.some(([group]) => group === filter)) filter = "";
    headline.textContent = content?.headline ?? "";
    notes.replaceChildren(...(content?.notes ?? []).map((text) => make("div", { text })));
    draw();
    revealNews();
  }

  function draw() {
    const hadFocus = list.contains(document.activeElement);
    put(counts, ...(content?.counts ?? []).map(drawCount));
    list.replaceChildren(...(content ? drawLines() : []));
    const buttons = listButtons();
    const entry = buttons.find((one) => one.dataset.line === current) ?? buttons[0];
    if (entry) entry.tabIndex = 0;
    if (hadFocus) entry?.focus({ preventScroll: true });
  }

  function drawCount([group, tone, count]) {
    const choose = () => {
      filter = filter === group ? "" : group;
      draw();
      box.parentNode.scrollTop = 0;
    };
    const attributes = { "aria-pressed": String(filter === group), "data-tone": tone };
    const chip = button(`${group} `, choose, attributes);
    chip.append(make("strong", { text: count }));
    return chip;
  }

  // Return the indexes of the lines that the filter keeps, and of the lines that they belong to.
  function filterLines() {
    const kept = new Set();
    content.lines.forEach((line, index) => {
      if (filter && line.group !== filter) return;
      for (let at = index; at >= 0 && !kept.has(at); at = content.lines[at].parent) kept.add(at);
    });
    return kept;
  }

  function drawLines() {
    const { lines, folds, explained } = content;
    const tones = Object.fromEntries(content.counts);
    const [kept, rows] = [filterLines(), []];
    const foldsByStart = new Map(folds.map((fold) => [fold.start, fold]));
    for (let at = 0; at < lines.length; at++) {
      if (!kept.has(at)) continue;
      const [line, fold] = [lines[at], foldsByStart.get(at)];
      const values = fold ? lines.slice(at, fold.end).filter((one) => one.author) : [];
      if (values.some((one) => one.id === explained?.id)) unfolded.add(line.id);
      if (fold && !unfolded.has(line.id)) {
        const unfold = () => {
          unfolded.add(line.id);
          explain(values[0].id);
        };
        const row = drawValue({ ...values[0], text: fold.text }, tones, unfold);
        row.classList.add("kl-folded");
        row.firstChild.after(make("span", { class: "kl-fold-size", text: describeFold(values) }));
        rows.push(row);
        at = fold.end - 1;
      } else if (!line.author)
        rows.push(make("div", { class: "kl-yaml-line" }, drawText(line.text)));
      else if (line.id !== explained?.id) rows.push(drawValue(line, tones, () => explain(line.id)));
      else {
        const row = drawValue(line, tones, () => explain(""));
        row.ariaExpanded = "true";
        rows.push(row, drawAnswer(explained, tones[line.group]));
      }
    }
    return rows;
  }

  function drawValue({ id, text, author, group, change }, tones, act) {
    const code = drawText(text);
    if (change) code.append(" ", make("mark", { text: change }));
    const onClick = () => {
      current = id;
      // A drag over a line selects its text.
      if (getSelection().isCollapsed || !list.contains(getSelection().anchorNode)) act();
    };
    const row = button("", onClick, {
      class: "kl-yaml-line",
      tabindex: "-1",
      "aria-expanded": "false",
    });
    Object.assign(row.dataset, { line: id, tone: tones[group] });
    row.append(code, make("span", { class: "kl-author", text: author }));
    return row;
  }

  function drawAnswer({ id, how, when, why, request }, tone) {
    function link(text, message) {
      const follow = () => {
        send(message);
        revealPicture();
      };
      return button(text, follow, { class: "kl-text-link" });
    }
    return make(
      "div",
      { class: "kl-yaml-answer", "data-tone": tone, role: "status" },
      make("div", { text: how }),
      when ? make("span", { class: "kl-muted", text: `At ${when}: ` }) : "",
      `${why} `,
      when ? link("Show that step", { command: "show_write", line: id }) : "",
      request ? link("Look inside the API server", { command: "look_inside", request }) : "",
    );
  }

  // Scroll the panel, but not the page, to a new answer or else to what the step has changed.
  function revealNews() {
    const answer = list.querySelector(".kl-yaml-answer");
    const changed = [...list.querySelectorAll("mark")].map((one) => one.closest(".kl-yaml-line"));
    const rows = answer ? [answer, answer.previousSibling] : changed.slice(0, 1);
    const news = (answer ? rows : changed).map((one) => one.textContent).join();
    if (news === revealed) return;
    revealed = news;
    const body = box.parentNode;
    for (const row of rows) {
      const [part, room] = [row, body].map((one) => one.getBoundingClientRect());
      const below = Math.max(part.bottom - room.bottom, 0);
      body.scrollTop += Math.min(below, part.top - room.top);
    }
  }

  // The lines are a single stop for Tab. Left and Right still step, as anywhere in the view.
  listen(list, "keydown", (event) => {
    const buttons = listButtons();
    const at = buttons.indexOf(event.target);
    const to = { ArrowUp: at - 1, ArrowDown: at + 1, Home: 0, End: buttons.length - 1 }[event.key];
    if (at < 0 || to === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    event.stopPropagation();
    if (!buttons[to]) return;
    for (const one of buttons) one.tabIndex = one === buttons[to] ? 0 : -1;
    current = buttons[to].dataset.line;
    buttons[to].focus();
  });

  async function copy(control) {
    const text = content?.yaml ?? "";
    const isCopied = await navigator.clipboard?.writeText(text).then(
      () => true,
      () => false,
    );
    control.textContent = isCopied || copyBySelection(text, control) ? "Copied" : "Not copied";
    setTimeout(() => control.replaceChildren("Copy YAML"), COPIED_MS);
  }
  return { box, headline, counts, show, reset, copy };
}

const describeFold = (values) => (values.length > 1 ? `▸ ${values.length} values` : "▸ more");

// A long value wraps below its own key, and not at the left edge.
function drawText(text) {
  const depth = text.match(/^ */)[0].length + 2;
  const style = text.includes("\n") ? null : `padding-left: ${depth}ch; text-indent: -${depth}ch`;
  return make("code", { text, style });
}

// A page that is served without HTTPS has no clipboard API.
function copyBySelection(text, control) {
  const area = make("textarea", { text, style: "position: fixed; opacity: 0" });
  control.after(area);
  area.select();
  const isCopied = document.execCommand("copy");
  area.remove();
  control.focus({ preventScroll: true });
  return isCopied;
}
