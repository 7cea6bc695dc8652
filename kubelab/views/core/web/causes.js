// The causes and effects of the current step, listed under "Why?".

import { button, dot, make } from "./dom.js";

// The decisions that led to the current step. The messages between them are listed under "Why?".
export function chain(send, links) {
  const items = links.map((link) =>
    link.event
      ? make(
          "button",
          {
            type: "button",
            "data-event": link.event,
            "data-actor": link.actor,
            onclick: () => send({ command: "jump", event: link.event }),
          },
          dot(link.actor),
          `${link.who}: ${link.text}`,
        )
      : make("span", { class: "kl-muted", text: link.text }),
  );
  const parts = [];
  items.forEach((item, at) => {
    if (at) parts.push("▸");
    parts.push(item);
  });
  return make(
    "div",
    { class: "kl-chain", role: "group", "aria-label": "Chain of causes" },
    make("span", { class: "kl-muted", text: links.length ? "Because:" : "" }),
    ...parts,
  );
}

export function reasons(send, links) {
  return make(
    "ol",
    { class: "kl-why" },
    ...links.map((link) =>
      make(
        "li",
        {},
        make("span", { class: "kl-muted", text: `${link.clock} ` }),
        link.actor ? dot(link.actor) : "",
        make("span", { text: `${link.text} ` }),
        link.event
          ? make("button", {
              type: "button",
              text: "Go to event",
              "aria-label": `Go to event ${link.event}`,
              onclick: () => send({ command: "jump", event: link.event }),
            })
          : "",
      ),
    ),
  );
}

export function effects(send, links) {
  if (!links?.length) return [];
  return [make("div", { class: "kl-muted", text: "What followed:" }), reasons(send, links)];
}

// Count the events between two stops, and list them on request.
export function passed(send, head, toggle, open) {
  if (!head.between) return [];
  const words = `${head.between} other event${head.between === 1 ? "" : "s"} in between`;
  const tool = button(open ? "hide" : "show", toggle, {
    "aria-expanded": String(open),
    "aria-label": `${words}: ${open ? "hide" : "show"}`,
  });
  const list = open && head.passed ? [reasons(send, head.passed)] : [];
  const rest = head.between - (head.passed?.length ?? 0);
  return [
    make("span", { class: "kl-muted", text: `${words} ` }),
    tool,
    ...list,
    list.length && rest > 0 ? make("span", { class: "kl-muted", text: `and ${rest} more` }) : "",
  ];
}
