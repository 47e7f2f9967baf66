"""Handles assignments to the module, such as `replicated_log.WAIT_S = 10`."""

from __future__ import annotations

import importlib
import sys
from types import ModuleType
from typing import Any

from ._frames import _namespaces


def _guard_assignments(exports: dict[str, Any]) -> None:
    """Makes the module with these globals reject a name that it lacks, because the assignment would have no effect."""
    names = frozenset(exports)

    class Module(ModuleType):
        def __setattr__(self, name: str, value: Any) -> None:
            # Imports and reloads set only names with an underscore. A mock may replace any existing name.
            if name not in names and not name.startswith("_"):
                text = f"module {self.__name__!r} has no setting {name!r}"
                raise AttributeError(f"{text}; its settings are WAIT_S, TAIL_IDLE_S and WRONG_NODE")
            if name == "WAIT_S" and not value >= 0.001:  # The nodes count a wait in ms.
                text = f"WAIT_S must be at least 0.001; got {value!r}"
                raise ValueError(f"{text}. For an append that waits for fewer nodes, pass a lower w")
            super().__setattr__(name, value)
            for namespace in _namespaces:
                if name in namespace and not name.startswith("__"):
                    namespace[name] = value

        def __reduce__(self) -> tuple[object, ...]:
            """Libraries such as joblib pickle the modules that a function uses, but recognize only the plain class."""
            return importlib.import_module, (self.__name__,)

    sys.modules[exports["__name__"]].__class__ = Module
