// The dialog that lists the practice packs with the visitor's progress, and opens their own packs.
import { pageButton, byId, element, load, save } from "./dom.mjs";
import { chosen, dropped } from "./packs.mjs";

// Until 0.5.0, all sites of an origin shared one record, from which each of them now starts.
const SHARED_KEY = "kubelab practice";
const PROGRESS_KEY = `${SHARED_KEY} ${new URL("./", import.meta.url).pathname}`;

// Packs that were stored by an earlier release list each item as a pair of its ID and its title.
const upgradeItem = (item) => (Array.isArray(item) ? { id: item[0], title: item[1] } : item);

// An exam's pack has domains, and is known by its initials.
const labelPack = ({ name, title, items, isOwn }) =>
  isOwn || !items[0]?.area ? title : name.toUpperCase();

// Name each file of a pack that is not offered, with its mistake.
export const listMistakes = ({ wrong = [] }) =>
  wrong.map((mistake) => `A task of this pack cannot be opened. ${mistake}`);

export class Catalog {
  // `actions` are the page's own: start, startExam and packOpened.
  constructor({ cluster, packs, actions }) {
    Object.assign(this, { cluster, packs, actions, selected: "" });
    this.builtIn = JSON.parse(byId("catalog-data").textContent);
    byId("close-catalog").onclick = () => byId("catalog").close();
    // A click on the backdrop closes the dialog.
    byId("catalog").addEventListener("click", ({ target }) => {
      if (target === byId("catalog")) target.close();
    });
    byId("start-exam").onclick = () => actions.startExam(this.pack, Number(byId("minutes").value));
    byId("test-pack").onclick = () => this.test(this.pack);
    byId("remove-pack").onclick = () => {
      packs.forget(this.pack.name);
      this.render();
    };
    for (const [opener, id] of [
      ["files", "chosen"],
      ["folder", "directory"],
    ]) {
      byId(opener).onclick = () => byId(id).click();
      byId(id).onchange = async () => {
        await this.add(packs.open(chosen(byId(id))));
        byId(id).value = "";
      };
    }
    byId("linked").onsubmit = (event) => {
      event.preventDefault();
      this.addLink(event.target.link.value.trim());
    };
    const isPack = (event) => event.dataTransfer?.types.includes("Files");
    addEventListener("dragover", (event) => isPack(event) && event.preventDefault());
    addEventListener("drop", (event) => {
      // The editor takes the files that are dropped on it.
      if (!isPack(event) || event.defaultPrevented) return;
      event.preventDefault();
      this.open();
      this.add(dropped(event.dataTransfer).then((files) => packs.open(files)));
    });
    this.render();
  }

  get all() {
    const own = [...this.packs.known.values()].map((pack) => ({
      ...pack,
      path: `packs/${pack.name}`,
      isOwn: true,
      items: pack.items.map(upgradeItem),
    }));
    return [...this.builtIn.map((pack) => ({ ...pack, path: pack.name })), ...own];
  }

  get pack() {
    return this.all.find(({ path }) => path === this.selected) ?? this.all[0];
  }

  // Read the storage each time, because another tab may have solved a task.
  get solved() {
    const stored = load(PROGRESS_KEY, load(SHARED_KEY, {})).solved;
    return new Set([...(Array.isArray(stored) ? stored : []), ...(this.recent ?? [])]);
  }

  markSolved(id) {
    this.recent = [...this.solved.add(id)];
    save(PROGRESS_KEY, { version: 1, solved: this.recent });
    this.render();
  }

  // Return the item with which a link to a pack begins, or undefined if there is none left.
  findFirst(pack) {
    const { solved } = this;
    return this.all.find(({ path }) => path === pack)?.items.find(({ id }) => !solved.has(id))?.id;
  }

  // Return the next unsolved item in the same pack, or undefined if all are solved.
  findNext(id) {
    const items = this.all.find(({ path }) => id.startsWith(`${path}/`))?.items ?? [];
    const at = items.findIndex((item) => item.id === id);
    const { solved } = this;
    return [...items.slice(at + 1), ...items.slice(0, at)].find((item) => !solved.has(item.id))?.id;
  }

  // Name the exam or the task with which a session starts. The sandbox has no name.
  findTitle({ exam, item }) {
    if (exam) {
      const pack = this.all.find(({ path }) => path === exam);
      return `${pack ? labelPack(pack) : exam} exam`;
    }
    const items = this.all.flatMap((pack) => pack.items);
    return items.find(({ id }) => id === item)?.title ?? String(item ?? "");
  }

  open() {
    this.render();
    if (!byId("catalog").open) byId("catalog").showModal();
  }

  render() {
    const { solved, pack: current } = this;
    const countSolved = (items) => items.filter(({ id }) => solved.has(id)).length;
    const everything = this.all.flatMap(({ items }) => items);
    byId("total").textContent = `${countSolved(everything)}/${everything.length}`;
    byId("packs").replaceChildren(
      ...this.all.map((pack) => {
        const { path, items } = pack;
        const done = countSolved(items);
        const tab = pageButton(element("b", {}, labelPack(pack)), null, "pack");
        tab.append(
          element("small", {}, `${done} of ${items.length} solved`),
          element("progress", { value: done, max: items.length || 1, ariaHidden: true }),
        );
        tab.ariaPressed = path === current.path;
        tab.onclick = () => {
          this.selected = path;
          this.render();
          byId("packs").querySelector("[aria-pressed=true]").focus();
        };
        return tab;
      }),
    );
    byId("pack-title").textContent = current.title;
    byId("test-pack").hidden = byId("remove-pack").hidden = !current.isOwn;
    const areas = [...new Set(current.items.map(({ area }) => area))];
    byId("items").replaceChildren(
      ...listMistakes(current).map((text) => element("p", { className: "bad" }, text)),
      ...areas.flatMap((area) => {
        const items = current.items.filter((item) => item.area === area);
        const count = element("small", {}, `${countSolved(items)} of ${items.length}`);
        return [
          element("h4", {}, area || "tasks", count),
          ...items.map((item) => this.renderItem(item, solved.has(item.id))),
        ];
      }),
    );
  }

  renderItem({ id, title, kind, minutes }, isSolved) {
    const mark = element("i", isSolved ? { role: "img", ariaLabel: "Solved" } : {});
    const item = pageButton(mark, () => this.actions.start(id), isSolved ? "item passed" : "item");
    const facts = [kind !== "Task" && kind?.toLowerCase(), minutes && `${minutes} min`];
    item.append(
      element("span", {}, title),
      element("small", {}, facts.filter(Boolean).join(" · ")),
    );
    item.dataset.item = id;
    return item;
  }

  tell(text) {
    byId("opened").hidden = !text;
    byId("opened").textContent = text;
    // The reason why a task cannot start belongs in sight of the visitor who has chosen it.
    byId("opened").scrollIntoView({ block: "nearest" });
  }

  // Show the output of `kubelab practice --test` for each item.
  async test(pack) {
    const lines = [];
    for (const { id, title } of pack.items) {
      this.tell([...lines, `${title}: testing with five seeds…`].join("\n"));
      await this.packs.ready(id);
      const { text, error } = await this.cluster.ask("selftest", { item: id });
      lines.push(text ?? error);
    }
    this.tell(lines.join("\n"));
  }

  // List packs that are being opened, and return the ID of the first task.
  async add(opening) {
    this.tell("Opening the pack…");
    try {
      const added = await opening;
      const lines = added.flatMap(({ title, items, passing }) => [
        `${title}: ${items.length} ${items.length === 1 ? "item" : "items"}`,
        ...(passing ? ["This browser could not save the pack for your next visit."] : []),
      ]);
      this.tell(lines.join("\n"));
      this.selected = `packs/${added[0].name}`;
      this.render();
      await this.actions.packOpened();
      return added[0].first || added[0].items[0]?.id || "";
    } catch (error) {
      this.tell(error.message);
      this.open();
      return "";
    }
  }

  addLink(text) {
    const take = async () => {
      const link = /^(www\.)?github\.com\//.test(text) ? text : new URL(text, location).href;
      return [await this.packs.take({ link })];
    };
    return this.add(take());
  }
}
