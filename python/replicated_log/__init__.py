"""A replicated-log client for Python 3.8+ that needs only the standard library."""

from __future__ import annotations

import importlib
import sys
from typing import TYPE_CHECKING

from ._client import Log as Log
from ._errors import *
from ._program import main as main
from ._settings import *
from ._types import *

# isort: split
from . import _namespace as _namespace  # It must be last.

# A star import replaces only these names of a program. Do not add any: existing programs may use them for other things.
_REPLACING_NAMES = """
    Cancelled ConflictError Log Page PermanentError Snooze main
    ELSEWHERE JSON NDJSON SETTLE_S SILENCE_S TAIL_IDLE_S TLS_HINTS WAIT_S WRONG_NODE
    Any BytesIO Callable HTTPConnection HTTPError HTTPException HTTPResponse HTTPSConnection Iterator
    annotations atexit contextmanager json os quote random re ssl suppress sys threading time urlsplit uuid warnings
"""
# Earlier versions imported these names, so a star import provided them.
_FORMER_IMPORTS = {"Request": "urllib.request", "Sequence": "collections.abc", "urlopen": "urllib.request"}

if not TYPE_CHECKING:  # Type checkers would accept every misspelled name.

    def __getattr__(name: str) -> object:
        """Computes `__all__` for each importer: one has its own `datetime`, and another relies on this module's."""
        if name == "__all__":
            taken = sys._getframe(1).f_globals.keys() - _REPLACING_NAMES.split()
            return [one for one in (*globals(), *_FORMER_IMPORTS) if not one.startswith("_") and one not in taken]
        if name in _FORMER_IMPORTS:
            return getattr(importlib.import_module(_FORMER_IMPORTS[name]), name)
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
