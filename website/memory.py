"""Install Pyodide in the site and create memory snapshots for it.

Starting Python in a browser and importing everything takes many seconds, whereas restoring a
snapshot takes about one. At build time, a startup script (`begin_*.py`) runs in Pyodide under
Node.js, and the resulting memory is compressed into a file.
"""

from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path

from website import downloads

HERE = Path(__file__).resolve().parent
PYODIDE = ("pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "python_stdlib.zip")
# Zstandard levels. The playground's snapshot uses the slower one, which is much smaller.
LEVEL, BEST, WINDOW = 9, 20, 26


def interpreter(site: Path) -> None:
    """Copy Pyodide, and the scripts that start it, into the site."""
    (site / "pyodide").mkdir(parents=True, exist_ok=True)
    for name in PYODIDE:
        shutil.copy(downloads.pyodide("npm") / name, site / "pyodide")
    lock(site / "pyodide/pyodide-lock.json", {})
    decoder = downloads.package("npm", "zstddec@0.3.4") / "node_modules/zstddec/dist/zstddec.mjs"
    shutil.copy(decoder, site)
    for name in ("start.mjs", "unpack.mjs", "logo.svg"):
        shutil.copy(HERE / "web" / name, site)


def lock(path: Path, packages: dict[str, object]) -> None:
    """Write a Pyodide lock file that lists only the given packages."""
    given = json.loads((downloads.pyodide("npm") / "pyodide-lock.json").read_text("utf-8"))
    path.write_text(json.dumps({**given, "packages": packages}), "utf-8")


def compile_libraries(site: Path, libraries: Path) -> None:
    """Replace the Python files in a folder with bytecode for Pyodide, without docstrings.

    This runs in its own interpreter, because whatever the compiler leaves in memory would otherwise
    become part of the snapshot.
    """
    subprocess.run(["node", str(HERE / "compile.mjs"), str(site), str(libraries)], check=True)
    for path in list(libraries.rglob("*.py")):
        path.unlink()


def snapshot(
    site: Path,
    libraries: Path,
    program: str,
    locked: Path,
    name: str,
    *env: str,
    level: int = LEVEL,
) -> None:
    """Run a startup script in Pyodide and save its memory as a file of the site."""
    memory = libraries.with_name("memory")
    command = ["node", str(HERE / "snapshot.mjs"), *map(str, (site, libraries, HERE / program))]
    subprocess.run([*command, str(locked), str(memory), *env], check=True)
    pack(memory.read_bytes(), site / name, level)


def pack(given: bytes, path: Path, level: int = LEVEL) -> None:
    """Write data compressed with Zstandard."""
    import zstandard

    # The highest levels search the whole window, and long-distance matching only hinders them.
    how = zstandard.ZstdCompressionParameters.from_level(
        level, window_log=WINDOW, enable_ldm=level < BEST
    )
    path.write_bytes(zstandard.ZstdCompressor(compression_params=how).compress(given))


def archive(libraries: Path, path: Path) -> None:
    """Pack a folder into one compressed file, in the format that `web/kernel.mjs` reads."""
    files = [each for each in sorted(libraries.rglob("*")) if each.is_file()]
    names = [[each.relative_to(libraries).as_posix(), each.stat().st_size] for each in files]
    pack(json.dumps(names).encode() + b"\n" + b"".join(each.read_bytes() for each in files), path)
