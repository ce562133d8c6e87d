"""A copy of the sources with all mutations in it, each behind a switch (switch.c), and its builds."""
import json
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
WORK = ROOT / "build-mutants"
SOURCE = WORK / "source"
BUILDS = {"release": SOURCE / "build", "asan": SOURCE / "build-asan"}  # by their presets
SWITCH = WORK / "libswitch.so"
MUTANTS_MAX = 1 << 20  # as in switch.c
MUTANTS_A_FILE = 1024

# What gcc finds in a header's function that it has put into a mutated one is for the tests to find.
HEAD = "#ifndef __clang__\n" + "".join(
    f'#pragma GCC diagnostic ignored "-W{warning}"\n' for warning in
    ("array-bounds", "maybe-uninitialized", "nonnull", "restrict", "stringop-overflow",
     "stringop-overread", "uninitialized", "use-after-free")) + """#endif
extern _Bool mutant_is_settled[] __attribute__((visibility("default")));
_Bool mutant_is_on(unsigned) __attribute__((visibility("default"), cold));
#define MUTANT(n) (!mutant_is_settled[n] && mutant_is_on(n))
"""


def stop(problem):
    sys.exit(f"mutants: {problem}")


def output_of(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, cwd=ROOT).stdout


def origin(name, line):
    """Where the next line is from; the 3 lets the compiler take it for a header of the system: what
    a mutation leaves unused is no error."""
    return f'# {line} "{name}" 3\n'


class Tree:
    """`kind` is the module of the mutations. `mutations_of(name)` gives those of
    a file; they are numbered by file, so that a change of one leaves the others built."""

    def __init__(self, kind, files, mutations_of):
        self.kind, self.mutations_of = kind, mutations_of
        self.firsts = {name: MUTANTS_A_FILE * at for at, name in enumerate(sorted(files))}
        assert MUTANTS_A_FILE * len(files) <= MUTANTS_MAX
        self.path = WORK / "copied.json"
        known = json.loads(self.path.read_text()) if self.path.exists() else {}
        self.copied, self.unbuilt = known.get("copied", {}), set(known.get("unbuilt", ()))

    def numbered(self, name):
        mutations = list(self.mutations_of(name))
        assert len(mutations) <= MUTANTS_A_FILE, name
        return list(enumerate(mutations, self.firsts[name]))

    def content_of(self, name):
        content = (ROOT / name).read_bytes()
        if name not in self.firsts:
            return content
        numbered = [(number, it) for number, it in self.numbered(name) if it.key not in self.unbuilt]
        return (origin("mutants", 1) + HEAD
                + self.kind.with_switches(name, content.decode(), numbered, origin)).encode()

    def copy(self):
        """Only what differs is written, and so built."""
        names = output_of("git", "ls-files", "--cached", "--others", "--exclude-standard")
        names = {name for name in names.splitlines() if (ROOT / name).is_file()}
        for name in self.copied.keys() - names:
            (SOURCE / name).unlink(missing_ok=True)
            del self.copied[name]
        rules = max(path.stat().st_mtime_ns for path in (ROOT / "tests/mutants").iterdir()
                    if path.name != "equivalent.tsv")
        for name in names:
            state = [(ROOT / name).stat().st_mtime_ns]
            if name in self.firsts:
                state += [self.kind.__name__, self.firsts[name], rules]
            if self.copied.get(name) == state:
                continue
            content, copy = self.content_of(name), SOURCE / name
            if not copy.is_file() or copy.read_bytes() != content:
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(content)
            shutil.copymode(ROOT / name, copy)
            self.copied[name] = state
        self.path.write_text(json.dumps({"copied": self.copied, "unbuilt": sorted(self.unbuilt)}))

    def configure(self, preset):
        """Every program and shared library is linked with the switch. All else is as ever, so the
        compiler's cache has each file that is not mutated."""
        switch = ROOT / "tests/mutants/switch.c"
        if not SWITCH.exists() or SWITCH.stat().st_mtime < switch.stat().st_mtime:
            subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", SWITCH, switch], check=True)
        if not (WORK / "shared").is_symlink():  # where tests look for vectors and data
            (WORK / "shared").symlink_to(ROOT.parent / "shared")
        command = ["cmake", "-S", SOURCE, "--preset", preset,
                   "-DCMAKE_EXE_LINKER_FLAGS=-Wl,--strip-debug",
                   f"-DCMAKE_C_STANDARD_LIBRARIES={SWITCH}"]
        if (BUILDS[preset] / "build.ninja").exists():
            command = ["ninja", "-C", BUILDS[preset], "build.ninja"]
        made = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              check=False)
        if made.returncode != 0:
            stop(f"the copy cannot be configured:\n{made.stdout}")

    def build(self, preset, tests, jobs):
        """What the tests need whose name matches. A mutation that does not build is left out."""
        while True:
            self.copy()
            self.configure(preset)
            made = subprocess.run(["ninja", "-C", BUILDS[preset], "-j", str(jobs), "-k", "0",
                                   "--quiet", *targets_of(preset, tests)], stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, check=False)
            if made.returncode == 0:
                return
            numbered = dict(it for name in self.firsts for it in self.numbered(name))
            wrong = [numbered[number] for number in self.kind.blamed(numbered.items(), made.stdout)]
            if {it.key for it in wrong} <= self.unbuilt:
                stop("the tree does not build:\n"
                     + re.sub(r"(?m)^(FAILED:|env CCACHE|: &&).*\n", "", made.stdout)[-6000:])
            for mutation in wrong:
                self.unbuilt.add(mutation.key)
                self.copied.pop(mutation.file, None)


def targets_of(preset, tests):
    """The programs that those tests are, or nothing for all: a script may use any."""
    lines = subprocess.run(["ctest", "--test-dir", BUILDS[preset], "-N", "-V", "-R", tests],
                           stdout=subprocess.PIPE, text=True, check=True).stdout if tests else ""
    programs = re.findall(r"(?m)^\d+: Test command: (\S*)", lines)
    missing = re.findall(r"(?m)^Could not find executable (\S+)", lines)
    programs = {pathlib.Path(it) for it in programs + missing if it}
    player = SOURCE / "tests/transcripts/run"
    if any(it.parent != BUILDS[preset] / "bin" for it in programs - {player}):
        return []
    names = {it.name for it in programs - {player}}
    starts_programs = player in programs or "test_programs" in names
    return sorted(names | ({"columba", "columbactl", "columbad"} if starts_programs else set()))
