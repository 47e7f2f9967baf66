"""Makes the package behave as one module.

The package gets the names of all its modules. `_namespaces` lists the modules, so that an assignment reaches them all.
"""

import sys
from types import ModuleType

from ._frames import _namespaces


def _join_modules(package: ModuleType) -> None:
    modules = [value for value in vars(package).values() if isinstance(value, ModuleType)]
    _namespaces[:] = [vars(module) for module in modules if module.__name__.startswith(f"{package.__name__}.")]
    for namespace in _namespaces:
        vars(package).update({name: value for name, value in namespace.items() if not name.startswith("__")})


_join_modules(sys.modules[__name__.rpartition(".")[0]])
