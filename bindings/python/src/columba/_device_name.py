"""Names a device that neither the application nor its JWT names."""

import os
import secrets
import tempfile
from pathlib import Path

# The default of `name`, which stands for none. Older folders have files under this very name.
UNNAMED = "python"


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


def own_name(folder: Path) -> str:
    """The name for a folder that stores none."""
    if (folder / "store").exists() or (folder / "store.keys").exists():
        return stored_name(folder) or UNNAMED  # another process may have just made all three
    return create_name(folder)
