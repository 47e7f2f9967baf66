"""Distinguishes the client's stack frames from the program's, for nacks."""

from __future__ import annotations

from types import FrameType

# The globals of the client's modules. As a single file, it has only these.
_namespaces = [globals()]


def _is_own_frame(frame: FrameType) -> bool:
    return any(frame.f_globals is namespace for namespace in _namespaces)
