// The tabs of the workbench. Those that are used less often are in a menu.

import { make } from "./dom.js";
import { syncControls } from "./fields.js";

export function createTabs(send) {
  const box = make("div", { class: "kl-tabs", role: "group", "aria-label": "Views" });
  const use = ({ tab }) => send({ command: "select", kind: "tab", name: tab });
  const sync = syncControls(box, { use, hint() {} });
  function show(head) {
    const toButton = ([tab, label]) => ({ type: "button", name: `tab-${tab}`, tab, label });
    const [main, others] = (head.tabs ?? [[], []]).map((group) => group.map(toButton));
    const current = others.find(({ tab }) => tab === head.tab);
    const menu = { type: "menu", name: "tabs", label: current?.label ?? "More", fields: others };
    sync(head.tabs ? [...main, { ...menu, style: current && "current" }] : []);
    for (const tab of box.querySelectorAll("button")) {
      tab.dataset.tab = tab.dataset.input.slice("tab-".length);
      tab.ariaPressed = String(tab.dataset.tab === head.tab);
    }
  }
  return { box, show };
}
