// Run a script in Pyodide and save its memory. Usage: node snapshot.mjs SITE LIBRARIES PROGRAM LOCK
// OUT NAME=VALUE...
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { pathToFileURL } from "node:url";

// A stack trace would print all of Pyodide's minified source.
process.on("uncaughtException", (error) => {
  console.error(error.message);
  process.exit(1);
});

// Freed objects stay in the heap, and compress badly. Allocate each gap, and fill it with zeros.
function clearFreeMemory(module) {
  // The allocator uses the end of the heap last. Stop short of it, so that the heap does not grow.
  const limit = module.HEAPU8.length - 2 ** 18;
  const blocks = [];
  for (let size = 2 ** 16; size >= 24; size = Math.floor(size * 0.8)) {
    let address = module._malloc(size);
    for (; address && address < limit; address = module._malloc(size)) {
      module.HEAPU8.fill(0, address, address + size);
      blocks.push(address);
    }
    module._free(address);
  }
  for (const address of blocks) module._free(address);
}

const [site, libraries, program, lock, out] = process.argv
  .slice(2, 7)
  .map((each) => path.resolve(each));
const env = Object.fromEntries(process.argv.slice(7).map((each) => each.split("=")));
const { recording } = await import(pathToFileURL(path.join(site, "start.mjs")));
const { python, snapshot } = await recording({ env, lockFileURL: lock });
const place = "/lib/python3.14/site-packages";
python.mountNodeFS(place, libraries);
python.runPython(readFileSync(program, "utf-8"));
python.runPython("import gc, os; os.chdir('/home/pyodide'); gc.collect()");
python.FS.unmount(place);
clearFreeMemory(python._module);
writeFileSync(out, snapshot());
