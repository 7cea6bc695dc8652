// Load the visitor's own practice packs from files, a folder or a link, and keep them in
// localStorage.
const KEY = `kubelab site pack ${new URL("./", import.meta.url).pathname} `,
  // Until 0.5.0, all sites of an origin shared their packs.
  SHARED_KEY = "kubelab pack ",
  MAX_FILES = 5000,
  MAX_BYTES = 20e6;

const coded = (file) =>
  new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result.slice(reader.result.indexOf(",") + 1));
    reader.onerror = () => reject(new Error(`${file.name} cannot be read`));
    reader.readAsDataURL(file);
  });

// List the files under a dropped entry, with their paths.
async function below(entry, path = "") {
  if (entry.isFile)
    return [
      [path + entry.name, await new Promise((resolve, reject) => entry.file(resolve, reject))],
    ];
  const reader = entry.createReader(),
    found = [];
  for (;;) {
    const some = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    if (!some.length) break;
    for (const one of some) found.push(...(await below(one, `${path}${entry.name}/`)));
    if (found.length > MAX_FILES) break;
  }
  return found;
}
export const dropped = async (transfer) =>
  (
    await Promise.all(
      [...transfer.items]
        .filter((item) => item.kind === "file")
        .map((item) => {
          const entry = item.webkitGetAsEntry?.(),
            file = item.getAsFile();
          return entry ? below(entry) : [[file.name, file]];
        }),
    )
  ).flat();
export const chosen = (input) =>
  [...input.files].map((file) => [file.webkitRelativePath || file.name, file]);

// The second pack with the folder `week3` is named `~2/week3`. That name means something only in this
// browser, so a shared link has the path without it.
export const toSharedPath = (path) => path.replace(/^packs\/~\d+\//, "packs/");

export class Packs {
  constructor(cluster) {
    this.cluster = cluster;
    this.known = new Map();
    this.readStorage();
  }

  // Add the stored packs that this tab does not know yet.
  readStorage() {
    try {
      for (const prefix of [KEY, SHARED_KEY])
        for (const key of Object.keys(localStorage).filter((one) => one.startsWith(prefix))) {
          const name = key.slice(prefix.length);
          if (!this.known.has(name)) this.known.set(name, JSON.parse(localStorage[key]));
        }
    } catch {
      /* Storage is unavailable. */
    }
  }

  // Each archive is a separate pack. All other files form one pack together.
  async open(files) {
    if (
      files.length > MAX_FILES ||
      files.reduce((sum, [, file]) => sum + file.size, 0) > MAX_BYTES
    ) {
      throw new Error(`A pack can contain at most ${MAX_FILES} files and ${MAX_BYTES / 1e6} MB.`);
    }
    const alone = files
      .filter(([path]) => /\.(zip|tgz|tar\.gz)$/i.test(path))
      .map((file) => [file]);
    const rest = files.filter(([path]) => !/\.(zip|tgz|tar\.gz)$/i.test(path));
    const found = [];
    for (const some of rest.length ? [...alone, rest] : alone) {
      found.push(
        await this.take({
          files: Object.fromEntries(
            await Promise.all(some.map(async ([path, file]) => [path, await coded(file)])),
          ),
        }),
      );
    }
    return found;
  }

  // Python tells from the `stored` packs whether this one replaces any of them.
  async take(given, stored) {
    this.readStorage();
    stored ??= [...this.known.values()];
    let pack = await this.cluster.ask("pack", { ...given, stored });
    const before = stored.find((one) => given.link && one.link === given.link);
    // Fall back to the stored copy when the link cannot be reached.
    if (pack.error && before && !given.files) {
      const { files, link } = before;
      pack = await this.cluster.ask("pack", { files, link, stored: [before] });
    }
    if (pack.error) throw new Error(pack.error);
    this.known.set(pack.name, { ...pack, here: true });
    this.latest = pack.name;
    try {
      const text = JSON.stringify(pack);
      // A second copy of a shared pack might not fit.
      if (text === localStorage[SHARED_KEY + pack.name]) localStorage.removeItem(KEY + pack.name);
      else localStorage[KEY + pack.name] = text;
    } catch {
      pack.passing = true;
    }
    return pack;
  }

  of(item) {
    return [...this.known.values()].find((pack) => item.startsWith(`packs/${pack.name}/`));
  }

  // Return the path that a link's task or exam has here. `title` is that of the link's pack.
  locate(path, title, isVisit) {
    const toFolder = ({ name }) => toSharedPath(`packs/${name}`);
    const [shared, own] = [toSharedPath(path), this.of(`${path}/`)];
    const namesakes = [...this.known.values()].filter(
      (pack) => pack.title === title && `${shared}/`.startsWith(`${toFolder(pack)}/`),
    );
    // A shared link comes with the address of its pack, which has just been opened.
    const preferred = [...(isVisit ? [] : [this.latest]), own?.name];
    const pack =
      preferred.map((name) => namesakes.find((one) => one.name === name)).find(Boolean) ??
      namesakes[0];
    return pack ? `packs/${pack.name}${shared.slice(toFolder(pack).length)}` : path;
  }

  // A stored pack is passed to Python only when it is first needed.
  async ready(item) {
    const pack = this.of(item);
    if (pack && !pack.here) await this.take({ files: pack.files, link: pack.link }, [pack]);
  }

  forget(name) {
    this.known.delete(name);
    try {
      for (const prefix of [SHARED_KEY, KEY]) localStorage.removeItem(prefix + name);
    } catch {
      /* Storage is unavailable. */
    }
  }
}
