"""What the benchmark scripts share: arguments, child programs, errors and interrupts."""

import argparse
import contextlib
import io
import math
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Mapping
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INTERRUPTS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
POLL_S = 0.5
# Only the main thread gets a signal. The others watch this, or the clean-up would wait for them.
interrupted = threading.Event()


class Failure(Exception):
    """An error whose text is for the user."""


def say(text: str) -> None:
    print(f"{Path(sys.argv[0]).name}: {text}", file=sys.stderr, flush=True)


def output_of(child: subprocess.Popen[str], name: str, timeout_s: float) -> tuple[str, str]:
    deadline = time.monotonic() + timeout_s
    while time.monotonic() < deadline:
        if interrupted.is_set() and threading.current_thread() is not threading.main_thread():
            raise KeyboardInterrupt
        with contextlib.suppress(subprocess.TimeoutExpired):
            return child.communicate(timeout=POLL_S)
    raise Failure(f"`{name}` had not finished after {timeout_s:g} s")


def attempt(
    *command: object, env: Mapping[str, str] | None = None, timeout_s: float | None = None
) -> subprocess.CompletedProcess[str]:
    """Runs a program to its end. An interrupt also ends the program's children."""
    words = [str(word) for word in command]
    with subprocess.Popen(
        words,
        env=env,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as child:
        try:
            name = " ".join([Path(words[0]).name, *words[1:2]])
            output, errors = output_of(child, name, timeout_s or math.inf)
        finally:
            if child.poll() is None:
                # A script gets the chance to destroy its cluster.
                os.killpg(child.pid, signal.SIGINT)
                with contextlib.suppress(subprocess.TimeoutExpired):
                    child.wait(5)
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(child.pid, signal.SIGKILL)
    return subprocess.CompletedProcess(words, child.returncode, output, errors)


def run(
    *command: object, env: Mapping[str, str] | None = None, timeout_s: float | None = None
) -> str:
    """The output of a program that must succeed."""
    result = attempt(*command, env=env, timeout_s=timeout_s)
    if result.returncode != 0:
        text = (result.stdout + result.stderr).strip()[-2000:]
        raise Failure(f"{Path(str(command[0])).name} exited with {result.returncode}: {text}")
    return result.stdout


def number(least: float, most: float = 1e15) -> Callable[[str], float]:
    """An argparse type."""

    def parse(text: str) -> float:
        try:
            value = float(text)
        except ValueError:
            value = math.nan
        if not least <= value <= most:
            raise argparse.ArgumentTypeError(f"'{text}' is not a number from {least:g} to {most:g}")
        return value

    return parse


def count(text: str) -> int:
    """An argparse type that also accepts 20e6."""
    value = number(1)(text)
    if not value.is_integer():
        raise argparse.ArgumentTypeError(f"'{text}' is not a whole number")
    return int(value)


def parser_of(description: str) -> argparse.ArgumentParser:
    return argparse.ArgumentParser(
        description=description, formatter_class=argparse.RawDescriptionHelpFormatter
    )


def interrupt(*_: object) -> None:
    # A second Ctrl-C must not cut the clean-up short.
    for each in INTERRUPTS:
        signal.signal(each, signal.SIG_IGN)
    interrupted.set()
    raise KeyboardInterrupt


def run_main(main: Callable[[], None]) -> None:
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="replace")
    for each in INTERRUPTS:
        signal.signal(each, interrupt)
    try:
        main()
    except (Failure, OSError) as error:
        say(str(error))
        sys.exit(1)
    except KeyboardInterrupt:
        say("interrupted")
        sys.exit(130)
