// Run Python from standard input on a site's snapshot, with only the files that a page starts with.
// Usage: node run_in_snapshot.mjs SITE
import { readFileSync } from "node:fs";
import path from "node:path";
import { pathToFileURL } from "node:url";

process.on("uncaughtException", (error) => {
  console.error(error.message);
  process.exit(1);
});

const locate = (name) => path.resolve(process.argv[2], name);
const { restored } = await import(pathToFileURL(locate("start.mjs")));
const { ZSTDDecoder } = await import(pathToFileURL(locate("zstddec.mjs")));
const decoder = new ZSTDDecoder();
await decoder.init();
const python = await restored(decoder.decode(readFileSync(locate("playground.zst"))));
const later = python.pyimport("website.later");
for (const name of ["data.zip", "libraries.zip"])
  python.FS.writeFile(`/tmp/${name}`, readFileSync(locate(name)));
later.unpack("/tmp/data.zip");
python.runPython(readFileSync(0, "utf-8"));
