"""The build backend (PEP 517 and 660) of python/replicated_log.

Any other backend would have to be downloaded, so the package could not be installed without a network.
Hooks run in the root of the repository, or of an unpacked sdist.
"""

from __future__ import annotations

import base64
import hashlib
import io
import json
import re
import tarfile
import zipfile
from pathlib import Path

NAME = "replicated_log"
SOURCES = Path("python")
BUILD_FILES = ("LICENSE", "package.json", "pyproject.toml", "tools/python/build_backend.py")
WHEEL = b"Wheel-Version: 1.0\nGenerator: build_backend\nRoot-Is-Purelib: true\nTag: py3-none-any\n"


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    files = {path.relative_to(SOURCES).as_posix(): path.read_bytes() for path in _list_sources()}
    return _write_wheel(wheel_directory, files)


def build_editable(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    return _write_wheel(wheel_directory, {f"{NAME}.pth": bytes(SOURCES.resolve()) + b"\n"})


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    stem, metadata = _read_metadata()
    paths = [*map(Path, BUILD_FILES), *_list_sources()]
    files = {"PKG-INFO": metadata, **{path.as_posix(): path.read_bytes() for path in paths}}
    sdist = Path(sdist_directory, f"{stem}.tar.gz")
    with tarfile.open(sdist, "w:gz") as archive:
        for path, content in files.items():
            member = tarfile.TarInfo(f"{stem}/{path}")
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return sdist.name


def _list_sources() -> list[Path]:
    return [*sorted((SOURCES / NAME).glob("*.py")), SOURCES / NAME / "py.typed"]


def _write_wheel(wheel_directory: str, contents: dict[str, bytes]) -> str:
    stem, metadata = _read_metadata()
    files = {
        **contents,
        f"{stem}.dist-info/LICENSE": Path("LICENSE").read_bytes(),
        f"{stem}.dist-info/METADATA": metadata,
        f"{stem}.dist-info/WHEEL": WHEEL,
    }
    record = f"{stem}.dist-info/RECORD"
    rows = [f"{path},sha256={_hash(content)},{len(content)}\n" for path, content in files.items()]
    files[record] = "".join([*rows, f"{record},,\n"]).encode()
    wheel = Path(wheel_directory, f"{stem}-py3-none-any.whl")
    with zipfile.ZipFile(wheel, "w") as archive:
        for path, content in files.items():
            member = zipfile.ZipInfo(path)  # It has a fixed time, so builds are reproducible.
            member.external_attr = 0o100644 << 16
            archive.writestr(member, content, zipfile.ZIP_DEFLATED)
    return wheel.name


def _read_metadata() -> tuple[str, bytes]:
    """The name and version as file names have them, and the core metadata."""
    manifest = json.loads(Path("package.json").read_bytes())
    version = manifest["version"].replace("-", "")  # A hyphen, as in 1.0.0-rc1, would split a wheel's file name.
    # Python before 3.11 has no TOML parser. Each of these keys has one string, on its own line.
    project = dict(re.findall(r'(?m)^([\w-]+) = [^"\n]*"([^"]*)"', Path("pyproject.toml").read_text("utf-8")))
    fields = {
        "Metadata-Version": "2.2",
        "Name": project["name"],
        "Version": version,
        "Summary": project["description"],
        "License": project["license"],
        "Classifier": project["classifiers"],
        "Requires-Python": project["requires-python"],
    }
    return f"{NAME}-{version}", "".join(f"{name}: {value}\n" for name, value in fields.items()).encode()


def _hash(content: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
