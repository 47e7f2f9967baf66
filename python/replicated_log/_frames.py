"""Distinguishes the client's stack frames from the program's, for nacks."""

from __future__ import annotations

from types import FrameType
from typing import Any

# The globals of the client's modules. `_namespace.py` fills the list.
_namespaces: list[dict[str, Any]] = []


def _is_own_frame(frame: FrameType) -> bool:
    return any(frame.f_globals is namespace for namespace in _namespaces)
