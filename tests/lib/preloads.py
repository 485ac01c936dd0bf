# SPDX-License-Identifier: MIT
"""Finds the libraries for LD_PRELOAD that make builds from tests/lib/preload."""
import os
import pathlib
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]


def link_preload(name: str, program: str, folder: str) -> str:
    """Links library NAME into FOLDER and returns the link, as LD_PRELOAD cannot name a path with
    blanks. The library is from PROGRAM's build folder, or else from that of script/test."""
    for build in (pathlib.Path(program).resolve().parent, TOP / "build/test"):
        library = build / f"tests/lib/preload/{name}.so"
        if library.exists():
            link = os.path.join(folder, library.name)
            os.symlink(library, link)
            return link
    sys.exit(f"{name}.so is not built; run script/test first")
