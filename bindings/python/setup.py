"""Builds libcolumba and its cffi declarations into the package.

With COLUMBA_BUILD_DIR set, the library is taken from that CMake build instead of being compiled.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from cffi import FFI
from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext
from setuptools.command.sdist import sdist

HERE = Path(__file__).resolve().parent
# A source distribution carries what COLUMBA_CLIENT_ONLY builds from, in this folder.
BUNDLE = "libcolumba"
BUNDLED_FOLDERS = ("base", "trust", "proto", "ring", "client", "packaging")
ROOT = HERE / BUNDLE if (HERE / BUNDLE).is_dir() else HERE.parent.parent
INCLUDE = ROOT / "client/include"
HEADERS = ("app", "erase", "files", "gateway", "moderation", "profile", "report", "secure", "store")


def run(*command: str | Path, stdin: str = "") -> str:
    try:
        return subprocess.check_output(command, input=stdin, text=True)
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(
            f"{getattr(error, 'output', '')}\ncannot build libcolumba: {error}\n"
            "On Debian, 'cluster-scripts/packages --client' installs what the build needs."
        )


def version() -> str:
    header = INCLUDE / "columba.h"
    if not header.exists():
        sys.exit(f"{header} not found: run 'pip wheel ./bindings/python' in a full checkout")
    return ".".join(re.findall(r"#define COLUMBA_VERSION_\w+ (\d+)\n", header.read_text()))


def library_build(scratch: Path) -> Path:
    """Returns a CMake build folder that has the library."""
    if given := os.environ.get("COLUMBA_BUILD_DIR"):
        if not (ROOT / given / "lib/libcolumba.so").exists():
            sys.exit(f"COLUMBA_BUILD_DIR: {given} has no lib/libcolumba.so: build it, or unset it")
        return ROOT / given
    generator = ["-GNinja"] if shutil.which("ninja") else []
    run("cmake", "-S", ROOT, "-B", scratch, *generator, "-DCOLUMBA_CLIENT_ONLY=ON",
        "-DCMAKE_SHARED_LINKER_FLAGS=-s")
    run("cmake", "--build", scratch, "--target", "libcolumba", f"-j{len(os.sched_getaffinity(0))}")
    return scratch


def declarations(build: Path, scratch: Path) -> str:
    """The public headers as cffi reads them: preprocessed, with their integer constants."""
    for name in ("stdbool.h", "stddef.h", "stdint.h"):  # cffi has these types built in
        (scratch / name).touch()
    text = run("cc", "-E", "-P", "-dD", "-U__GNUC__", f"-I{scratch}",
               f"-I{INCLUDE}", f"-I{build}/include", "-",
               stdin="".join(f"#include <columba_{name}.h>\n" for name in HEADERS))
    return re.sub(r"^#(?!define COLUMBA_\w+ \d+u?$).*", "", text, flags=re.MULTILINE)


class BuildLibrary(build_ext):
    def run(self) -> None:
        package = (HERE / "src" if self.inplace else Path(self.build_lib)) / "columba"
        scratch = Path(self.build_temp).resolve()
        for folder in (package, scratch):
            folder.mkdir(parents=True, exist_ok=True)
        build = library_build(scratch / "cmake")
        shutil.copy(build / "lib/libcolumba.so", package)
        ffi = FFI()
        ffi.cdef(declarations(build, scratch))
        ffi.set_source("columba._declarations", None)
        ffi.emit_python_code(str(package / "_declarations.py"))


class BundleSources(sdist):
    def make_release_tree(self, base_dir: str, files: list[str]) -> None:
        # The egg-info is outside the project. LICENSE is a link, which must become a file.
        own = [name for name in files if not Path(name).is_absolute() and name != "LICENSE"]
        super().make_release_tree(base_dir, own)
        shutil.copy(HERE / "LICENSE", base_dir)
        for folder in BUNDLED_FOLDERS:
            shutil.copytree(ROOT / folder, Path(base_dir, BUNDLE, folder), dirs_exist_ok=True)
        shutil.copy(ROOT / "CMakeLists.txt", Path(base_dir, BUNDLE))


# Building outside the checkout lets it be read-only, and lets builds run side by side.
with tempfile.TemporaryDirectory() as temporary:
    setup(
        version=version(),
        ext_modules=[Extension("columba.libcolumba", [])],
        cmdclass={"build_ext": BuildLibrary, "sdist": BundleSources},
        options={
            "build": {"build_base": temporary},
            "egg_info": {"egg_base": temporary},
            "bdist_wheel": {"py_limited_api": "cp311"},
        },
    )
