"""Names a device whose JWT names only the user."""

import os
import secrets
import tempfile
from pathlib import Path


def stored_name(folder: Path) -> str | None:
    try:
        return (folder / "name").read_text(encoding="utf-8").strip()
    except FileNotFoundError:
        return None


def create_name(folder: Path) -> str:
    """Makes a random name, and stores it before the keys that it is bound to."""
    name = f"python-{secrets.token_hex(6)}"
    with tempfile.NamedTemporaryFile(dir=folder, buffering=0) as file:
        file.write(name.encode())
        os.fsync(file.fileno())
        try:
            os.link(file.name, folder / "name")
        except FileExistsError:  # another process was first
            return stored_name(folder) or name
    return name
