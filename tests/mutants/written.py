"""Mutations that somebody has written: the lines of table.tsv. One may change anything within a
function, so the function's body stands there once more for each."""
import hashlib
import re


def unescaped(text):
    return re.sub(r"\\(.)", lambda found: "\n" if found[1] == "n" else found[1], text)


class Mutation:
    """A line of the table, and where its text stands now."""

    def __init__(self, line, sources):
        self.file, self.before, self.after, self.note = (line.split("\t") + ["", ""])[:4]
        self.key = hashlib.sha256("\t".join(line.split("\t")[:3]).encode()).hexdigest()[:10]
        self.shown = f"{self.before} → {self.after}"
        self.before, self.after = map(unescaped, (self.before, self.after))
        self.line_number, self.rule = 0, "written"
        self.body = self.place(sources)
        self.applies = self.body is not None

    def place(self, sources):
        """Begin and end of the function's body; the text may have moved to another file."""
        if sources.get(self.file, "").count(self.before) != 1:
            found = [name for name, text in sources.items() if text.count(self.before) == 1]
            if len(found) != 1:
                return None
            self.file = found[0]
        text = sources[self.file]
        self.at = text.index(self.before)
        self.line_number = text.count("\n", 0, self.at) + 1
        begin = text.rfind("\n{\n", 0, self.at + 3) + 1
        end = text.find("\n}\n", begin) + 2
        return (begin, end) if 0 < begin and self.at + len(self.before) <= end else None

    def mutated(self, text):
        begin, end = self.body
        return text[begin:self.at] + self.after + text[self.at + len(self.before):end]

    def result(self, text):
        """The same for two lines that say one change in other words."""
        return self.file, self.body, "".join(self.mutated(text).split())


def with_switches(name, text, numbered, origin):
    bodies = {}
    for number, mutation in numbered:
        bodies.setdefault(mutation.body, []).append((number, mutation.mutated(text)))
    for (begin, end), mutated in sorted(bodies.items(), reverse=True):
        # A label belongs to the whole function, unless a block declares it.
        labels = "".join(f"__label__ {label};" for label in
                         re.findall(r"(?m)^(\w+):$", text[begin:end]))
        ways = "".join(f"if (MUTANT({number})) {{ {labels}\n"
                       f"{origin(f'mutant-{number}', 1)}{body}\n}} else\n"
                       for number, body in mutated)
        first, last = (text.count("\n", 0, at) + 1 for at in (begin, end))
        text = (f"{text[:begin]}{{\n{ways}{origin(name, first)}"
                f"{text[begin:end]}\n}}\n{origin(name, last)}{text[end:]}")
    return origin(name, 1) + text


def blamed(numbered, log):
    """Those that the compiler does not take."""
    wrong = set(map(int, re.findall(r"(?m)^mutant-(\d+):.*error", log)))
    return {number for number, _ in numbered if number in wrong}
