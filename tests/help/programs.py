"""The command-line programs, and their commands as --help lists them."""

import os
import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROGRAMS = ["columba", "columbactl", "columba-bench", "columba-cluster"]
BIN = Path(os.environ.get("COLUMBA_BUILD_DIR", ROOT / "build")) / "bin"
os.environ["PATH"] = f"{BIN}:{ROOT / 'cluster-scripts'}:{os.environ['PATH']}"


def output(*words):
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


def groups(program):
    """{heading: [(command, summary)]}; fails if a summary takes more than one line."""
    found = {}
    for section in output(program, "--help").split("\n\n")[1:-2]:
        heading, *rows = section.split("\n")
        matches = [re.fullmatch(r"  ([a-z-]+) +(\S.*)", row) for row in rows]
        assert heading.endswith(":") and rows and all(matches), section
        found[heading[:-1]] = [match.groups() for match in matches]
    assert found, program
    return found


def commands(program):
    return [name for rows in groups(program).values() for name, _ in rows]
