// Compile Python files with Pyodide's own interpreter, without docstrings.
// Usage: node compile.mjs SITE LIBRARIES
import path from "node:path";
import { pathToFileURL } from "node:url";

// A stack trace would print all of Pyodide's minified source.
process.on("uncaughtException", (error) => {
  console.error(error.message);
  process.exit(1);
});
const [site, libraries] = process.argv.slice(2).map((each) => path.resolve(each));
const { plain } = await import(pathToFileURL(path.join(site, "start.mjs")));
const python = await plain({ env: { PYTHONNODEBUGRANGES: "1", PYTHONHASHSEED: "0" } });
const place = "/lib/python3.14/site-packages";
python.mountNodeFS(place, libraries);
python.runPython(`
from compileall import compile_dir
from py_compile import PycInvalidationMode

mode = PycInvalidationMode.UNCHECKED_HASH
if not compile_dir("${place}", quiet=1, legacy=True, invalidation_mode=mode, optimize=2):
    raise SystemError("some files could not be compiled")
`);
