"""Makes the package behave as one module, like the single file, which does not include this one.

The package gets the names of all its modules, and an assignment such as `replicated_log.WAIT_S = 10` reaches them all.
"""

import sys
from types import ModuleType

from ._frames import _namespaces


class _Package(ModuleType):
    def __setattr__(self, name: str, value: object) -> None:
        super().__setattr__(name, value)
        for namespace in _namespaces:
            if name in namespace and not name.startswith("__"):
                namespace[name] = value


def _join_modules(package: ModuleType) -> None:
    modules = [value for value in vars(package).values() if isinstance(value, ModuleType)]
    _namespaces[:] = [vars(module) for module in modules if module.__name__.startswith(f"{package.__name__}.")]
    for namespace in _namespaces:
        vars(package).update({name: value for name, value in namespace.items() if not name.startswith("__")})
    package.__class__ = _Package


_join_modules(sys.modules[__name__.rpartition(".")[0]])
