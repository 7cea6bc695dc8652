// The dashboard's own controls: its tabs, its list of problems and its forms.

import { button, entered, make } from "./dom.js";

// Controls for applying a manifest, sending a request, and injecting or healing faults.
export function orders(send) {
  const area = make("textarea", {
    rows: 6,
    "aria-label": "Manifest (YAML)",
    placeholder: "A manifest in YAML",
  });
  const line = make("input", {
    type: "text",
    "aria-label": "Pod and URL",
    placeholder: "default/client web/",
  });
  const list = make("select", { "aria-label": "Break or repair" });
  let faults = [];
  const ask = () => send({ command: "do", what: "request", text: line.value });
  entered(line, ask);
  const go = () => {
    const [, what, kind, name] = faults[list.selectedIndex] ?? [];
    if (what) send({ command: "do", what, kind, name });
  };
  const sections = {
    apply: make(
      "div",
      {},
      area,
      button("Apply it", () => send({ command: "do", what: "apply", text: area.value })),
    ),
    request: make(
      "div",
      { class: "kl-row-of" },
      make("label", { text: "Source pod and URL: " }, line),
      button("Send", ask),
    ),
    break: make(
      "div",
      { class: "kl-row-of" },
      make("label", { text: "Break or repair: " }, list),
      button("Do it", go),
    ),
  };
  function show(rows, open) {
    for (const [name, section] of Object.entries(sections)) section.hidden = !open[name];
    if (JSON.stringify(rows) !== JSON.stringify(faults))
      list.replaceChildren(...rows.map(([text]) => make("option", { text })));
    faults = rows;
  }
  return { box: make("div", { class: "kl-orders" }, ...Object.values(sections)), show };
}

// Tabs for a view that has more than one picture.
export function tabs(send, rows) {
  return (rows ?? []).map(([name, text, on]) =>
    button(text, () => send({ command: "select", kind: "tab", name }), {
      "aria-pressed": String(on),
      "data-tab": name,
    }),
  );
}

// How many problems to list before collapsing the rest. A narrow page lists fewer.
const ATTENTION = 3,
  FEW = 2,
  ROOMY = 1000;
export function attention(send, rows, room, toggle, open) {
  if (!rows) return [];
  const most = open ? rows.length : room < ROOMY ? FEW : ATTENTION;
  // Text in parentheses explains a term, and is hidden when space is short.
  const said = (text) =>
    [...text.split(/( \(.*?\))/), ": why?"].map((part) =>
      make("span", { class: /^( \(|:)/.test(part) ? "kl-aside" : "", text: part }),
    );
  const items = rows.slice(0, most).map((row) =>
    make(
      "button",
      {
        type: "button",
        "data-kind": row.kind,
        "data-name": row.name,
        title: `${row.text}: why?`,
        onclick: () => send({ command: "select", kind: row.kind, name: row.name }),
      },
      ...said(row.text),
    ),
  );
  return [
    make("span", {
      class: "kl-muted",
      text: rows.length ? "Needs attention:" : "Nothing needs attention.",
    }),
    ...items,
    rows.length > most || open
      ? button(open ? "fewer" : `and ${rows.length - most} more`, toggle, {
          "aria-expanded": String(open),
        })
      : "",
  ];
}
