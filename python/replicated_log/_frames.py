"""Distinguishes the client's stack frames from the program's, for warnings and nacks."""

from __future__ import annotations

import sys
import warnings
from types import FrameType

# The globals of the client's modules. As a single file, it has only these.
_namespaces = [globals()]


def _is_own_frame(frame: FrameType) -> bool:
    return any(frame.f_globals is namespace for namespace in _namespaces)


def _warn(text: str) -> None:
    """Emits a RuntimeWarning attributed to the caller of the client."""
    frame, level = sys._getframe(1), 2
    while frame.f_back and _is_own_frame(frame):
        frame, level = frame.f_back, level + 1
    warnings.warn(text, RuntimeWarning, stacklevel=level)
