"""A wrapper for scripts that use this path; see tools/python/build_backend.py."""

import runpy
from pathlib import Path

_backend = runpy.run_path(str(Path(__file__).resolve().parents[2] / "tools/python/build_backend.py"))
build_sdist = _backend["build_sdist"]
build_wheel = _backend["build_wheel"]
