// Keep the record that Copy link makes in the browser, and offer it when the visitor returns.
import { byId, load, save } from "./dom.mjs";

// Several sites can share one origin, as on GitHub Pages.
const KEY = `kubelab last visit ${new URL("./", import.meta.url).pathname}`;
const REFRESH_MS = 5000;

export class LastVisit {
  // `describe` returns the record of the current session, or null if it must not be kept.
  constructor({ describe, restore, say }) {
    // `keptAt` is 0 until the visitor has worked in this session, so looking replaces no record.
    Object.assign(this, { describe, restore, say, earlier: load(KEY, null), keptAt: 0 });
    byId("resume").onclick = () => this.resume();
    byId("forget").onclick = () => this.forget();
  }

  offer() {
    byId("last-visit").hidden = !this.earlier?.link;
  }

  async resume() {
    if (this.keptAt && !confirm("Replace this cluster and its files?")) return;
    byId("last-visit").hidden = true;
    try {
      await this.restore(this.earlier);
      save(KEY, this.earlier);
    } catch (error) {
      this.say(`Your last visit cannot be restored: ${error.message}.`);
      this.offer();
    }
  }

  forget() {
    byId("last-visit").hidden = true;
    if (!this.keptAt) save(KEY, null);
  }

  async keep() {
    const record = await this.describe();
    if (!record) return;
    const { error, actions } = record.link;
    if (!error && actions.every(([, kind]) => kind === "resize")) return;
    this.keptAt = performance.now();
    if (error) this.say(`New work is not kept: ${error}.`);
    else if (!save(KEY, record)) this.say("This browser cannot keep your work. Use Copy link.");
  }

  onTick() {
    if (this.keptAt && performance.now() - this.keptAt > REFRESH_MS) this.keep();
  }

  onNewSession() {
    this.keptAt = 0;
  }
}
