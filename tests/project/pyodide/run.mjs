// Run `python -m MODULE` in Pyodide. Usage: node run.mjs PYODIDE SITE COMPILED PROJECT MODULE
// [ARGUMENTS]. PYODIDE is the npm package's folder, SITE contains unpacked wheels, COMPILED caches
// bytecode, and PROJECT is the working directory.
import path from "node:path";
import { pathToFileURL } from "node:url";

const [home, site, compiled, project, module, ...args] = process.argv.slice(2);
const { loadPyodide } = await import(pathToFileURL(path.resolve(home, "pyodide.mjs")));
const python = await loadPyodide({ env: { HOME: "/home/pyodide", KUBELAB_STILL: "1" } });
python.mountNodeFS("/site", path.resolve(site));
python.mountNodeFS("/compiled", path.resolve(compiled));
python.mountNodeFS("/project", path.resolve(project));
python.globals.set("module", module);
python.globals.set("arguments", args);
process.exitCode = await python.runPythonAsync(`
import os, runpy, sys, time

# The benchmarks read this clock, which overflows in Pyodide after 36 minutes.
time.process_time = time.perf_counter

# Compiled modules do not lie beside their sources: those belong to the machine.
sys.dont_write_bytecode = False
sys.pycache_prefix = "/compiled"
os.chdir("/project")
sys.path[:0] = ["/project", "/site"]
sys.argv = [module, *arguments]
code = 0
try:
    runpy.run_module(module, run_name="__main__", alter_sys=True)
except SystemExit as end:
    code = end.code if isinstance(end.code, int) else int(end.code is not None)
sys.stdout.flush()
code
`);
