"""A replicated-log client for Python 3.8+ that needs only the standard library."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ._client import Log as Log
from ._compatibility import ELSEWHERE as ELSEWHERE
from ._compatibility import SILENCE_S as SILENCE_S
from ._compatibility import _create_module_getattr
from ._errors import *
from ._program import main as main
from ._settings import *
from ._types import *

# isort: split
from . import _namespace as _namespace  # It must be last.

if not TYPE_CHECKING:  # Type checkers would accept every misspelled name.
    __getattr__ = _create_module_getattr(globals())
