"""Prints, as JSON, what a program may use of the package in the first folder but not of that in the second."""

import ast
import importlib.util
import inspect
import json
import sys
from inspect import Parameter
from pathlib import Path

POSITIONAL = (Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD, Parameter.VAR_POSITIONAL)
VARIADIC = (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)


def import_package(name, folder):
    spec = importlib.util.spec_from_file_location(name, Path(folder, "__init__.py"))
    package = sys.modules[name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(package)
    return package


def list_external_imports(folder):
    """The names that the modules in a folder import from other packages."""
    nodes = [node for path in Path(folder).glob("*.py") for node in ast.parse(path.read_bytes()).body]
    imports = [node for node in nodes if isinstance(node, (ast.Import, ast.ImportFrom))]
    return {alias.asname or alias.name for node in imports if not getattr(node, "level", 0) for alias in node.names}


def load_names(package_name, folder):
    """The public names that a package defines, the members of its classes, and the attributes of a `Log`."""
    imported = list_external_imports(folder)
    exports = vars(import_package(package_name, folder))
    names = {name: value for name, value in exports.items() if name not in imported and name[0] != "_"}
    for name, value in list(names.items()):
        if inspect.isclass(value):
            members = [member for member in vars(value) if member[0] != "_" or member == "__init__"]
            names.update({f"{name}.{member}": getattr(value, member) for member in members})
    attributes = vars(names["Log"]("8080"))
    return {**names, **{f"Log().{name}": value for name, value in attributes.items() if name[0] != "_"}}


def compare_signatures(old, new):
    old, new = inspect.signature(old).parameters, inspect.signature(new).parameters
    for index, (name, was) in enumerate(old.items()):
        if was.kind in VARIADIC:
            if all(now.kind != was.kind for now in new.values()):
                yield f"lacks {was.kind.description} parameters"
        elif name not in new:
            yield f"lacks the parameter {name}"
        elif was.kind in POSITIONAL and (new[name].kind != was.kind or list(new).index(name) != index):
            yield f"has moved the parameter {name}"
        elif was.default is not Parameter.empty and new[name].default != was.default:
            yield f"has another default for {name}"
    for name, now in new.items():
        if name not in old and now.kind not in VARIADIC and now.default is Parameter.empty:
            yield f"requires the parameter {name}"


def compare(old, new):
    if inspect.isfunction(old) and callable(new):
        yield from compare_signatures(old, new)
    elif type(old) is not type(new):
        yield f"is a {type(new).__name__} instead of a {type(old).__name__}"
    elif inspect.isclass(old):
        bases = {base.__name__ for base in new.__mro__}
        yield from (f"is no {base.__name__}" for base in old.__mro__ if base.__name__ not in bases)
    elif isinstance(old, dict):
        yield from (f"lacks the key {key}" for key in old if key not in new)


old_names, new_names = map(load_names, ("old", "new"), sys.argv[1:])
broken = [
    {"what": name, "how": how}
    for name, value in old_names.items()
    for how in (compare(value, new_names[name]) if name in new_names else ["missing"])
]
print(json.dumps(broken))
