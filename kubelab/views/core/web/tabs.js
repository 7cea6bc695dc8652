// The tabs of the workbench. A view that has no tab of its own gets one while it is open.

import { make } from "./dom.js";
import { syncControls } from "./fields.js";

export function createTabs(send) {
  const box = make("div", { class: "kl-tabs", role: "group", "aria-label": "Views" });
  const use = ({ target }) => send({ command: "tab", name: target });
  const sync = syncControls(box, { use, hint() {} });
  function show({ tabs = [] }) {
    sync(tabs.map((tab) => ({ type: "button", ...tab, name: `tab-${tab.name}` })));
    tabs.forEach(({ name, is_current }, at) => {
      box.children[at].dataset.tab = name;
      box.children[at].ariaPressed = String(is_current);
    });
  }
  return { box, show };
}
