"""Mutations that nobody has written: every one that a few rules make of a file.

A comparison that is off by one or the other way round, an `and` for an `or`, a statement that is
left out, and the slips of slips.py: what people get wrong. Not drawn is what cleans up, and whether
something happens a millisecond sooner.

Each has its switch where it stands. So a test is known to come by it, and by a comparison only
when both sides are equal.
"""
import bisect
import hashlib
import re

from slips import Slip, slips_of
from tree import MUTANTS_MAX

LEFT_OUT = ("tests/", "bench/", "examples/", "packaging/", "tools/chat/")
TURNS = {"<": "<=", ">": ">=", "<=": "<", ">=": ">", "&&": "||", "||": "&&", "==": "!=",
         "+ 1": "", "- 1": ""}
DECLARES = r"(const|struct|enum|long|static|return|unsigned|void)\b|\w+ [*\w]+( =|\[|;|,)"
STATEMENT = re.compile(r"[a-z][^={]* [-+|&]?= [^={]+;|[a-z][\w>.\[\]-]*(\+\+|--);|\+\+\*?\w+;"
                       r"|[a-z_]+\([^{]*\);")
DECIDES = re.compile(r"(if|while|for|return)\b|&&|\|\||\} else if|.*\? ")
# Times, and the larger or smaller of two: where both are alike it does not matter which.
ALIKE = r"_[mn]s\b|(\S+) [<>]=? (\S+) \? (\1 : \2|\2 : \1)"
CLEANS_UP = r"free|va_|clear|destroy|release|memzero|close|= NULL;"

NO_CODE = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'""", re.S)
TOKEN = re.compile(r"\w+|->|\+\+|--|(?:<<|>>|[-+*/%&|^<>=!])=|<<|>>|&&|\|\||(?<=\s)&(?=\s)|\S")
# The higher, the more firmly it holds its operands; what is not here is part of an operand.
BINDS = {**dict.fromkeys("; , ? : return = += -= *= /= %= &= |= ^= <<= >>=".split(), 0),
         "||": 1, "&&": 2, "|": 3, "^": 3, "&": 3, "==": 4, "!=": 4,
         **dict.fromkeys(("<", ">", "<=", ">="), 5)}

MACROS = """
#define MUTANT_ORDER(n, a, op, b) \\
    ({ __auto_type a_##n = (0, a); __auto_type b_##n = (0, b); \\
       (a_##n op b_##n) ^ (a_##n == b_##n && MUTANT(n)); })
#define MUTANT_AND(n, a, b) ({ _Bool a_##n = a; a_##n != MUTANT(n) ? !!b : a_##n; })
#define MUTANT_OR(n, a, b) ({ _Bool a_##n = a; a_##n == MUTANT(n) ? !!b : a_##n; })
"""


def is_drawn_from(name):
    return name.endswith(".c") and not name.startswith(LEFT_OUT) and not name.endswith("main.c")


class Mutation:
    """Of one line: `operator` at `at` is turned, or without one the statement there is left out."""

    def __init__(self, file, line_number, line, at, operator=None, column=0):
        self.file, self.line_number, self.at, self.operator = file, line_number, at, operator
        self.before, self.note = line, ""
        self.rule = "statement" if operator is None else "operator"
        self.after = ";" if operator is None else \
            line[:column] + TURNS[operator] + line[column + len(operator):]
        self.key = hashlib.sha256(f"{file}\t{line}\t{self.after}".encode()).hexdigest()[:10]
        self.shown = "left out: " + line if operator is None else \
            f"{line[:column]}[{operator} → {TURNS[operator] or 'nothing'}]" \
            f"{line[column + len(operator):]}"


def code_of(text):
    """Of the same length, with nothing in comments and literals that looks like code."""
    def blank(found):
        return re.sub(r"[^\n]", " " if found[0][0] == "/" else "x", found[0])
    return NO_CODE.sub(blank, text)


def lines_of(code):
    """Number, offset and text of those of functions, without assertions and what depends on a
    switch; and whether a statement begins with it."""
    depth, before, at = 0, "", 0
    for number, line in enumerate(code.split("\n"), 1):
        depth += line.startswith("#if") - line.startswith("#endif")
        if depth == 0 and line.startswith("    ") and "ASSERT" not in line and "\\" not in line:
            yield (number, at + len(line) - len(line.lstrip()), line.strip(),
                   before == "" or before[-1] in ";{}:")
        before, at = line.strip() or before, at + len(line) + 1


def can_be_left_out(line):
    return STATEMENT.fullmatch(line) and not re.match(DECLARES, line) \
        and not re.search(CLEANS_UP, line) and line.count("(") == line.count(")")


def mutations_of(name, text):
    """A line that stands twice in a file has none: its text is what it is known by."""
    for number, at, code, is_whole in lines_of(code_of(text)):
        line = text[at:at + len(code)]
        if text.count(line) != 1:
            continue
        if is_whole and can_be_left_out(code):
            yield Mutation(name, number, line, at)
        for operator in TURNS if DECIDES.match(code) else ():
            found = list(re.finditer(rf"(?<= ){re.escape(operator)}(?= |(?<=1)\W)", code))
            if len(found) == 1 and not (operator[0] in "<>" and re.search(ALIKE, code)):
                yield Mutation(name, number, line, at + found[0].start(), operator, found[0].start())
    yield from slips_of(name, text)


class Tokens:
    def __init__(self, text):
        self.code = code_of(text)
        self.all = list(TOKEN.finditer(self.code))
        self.starts = [token.start() for token in self.all]

    def binds(self, index):
        token = self.all[index]
        is_address = token[0] == "&" and not self.code[token.end()].isspace()
        return 9 if is_address else BINDS.get(token[0], 9)

    def last_of_operand(self, index, step, binds_min):
        """Going from an operator in the direction of `step`."""
        opens, closes = ("([{", ")]}")[::step]
        depth = 0
        while True:
            text = self.all[index + step][0]
            depth += (text in opens) - (text in closes)
            if depth < 0 or (depth == 0 and self.binds(index + step) < binds_min):
                return self.all[index]
            index += step

    def operands(self, at):
        """Where the left one begins, and where the right one ends."""
        index = bisect.bisect_left(self.starts, at)
        binds = self.binds(index)
        return (self.last_of_operand(index, -1, binds).start(),
                self.last_of_operand(index, 1, binds + 1).end())


def around(number, begin, end, head, tail, is_outermost=False):
    """Of two that begin together the longer one is outside."""
    length = end - begin + is_outermost
    return [(begin, (1, -length, number), 0, head), (end, (0, length, -number), 0, tail)]


def edits_of(number, mutation, tokens):
    """Offset, rank among those at that offset, length of what is replaced, and the new text."""
    if isinstance(mutation, Slip):
        return around(number, *mutation.wrapping(number))
    at, operator = mutation.at, mutation.operator
    if operator in ("+ 1", "- 1"):
        return around(number, at + 2, at + 3, f"(!MUTANT({number}) * ", ")")
    if operator is None:
        return around(number, at, at + len(mutation.before) - 1,
                      f"(MUTANT({number}) ? (void)0 : (void)(", "))", is_outermost=True)
    head, middle = {
        "==": (f"(MUTANT({number}) ^ (", operator),
        "&&": (f"MUTANT_AND({number}, (", "), ("),
        "||": (f"MUTANT_OR({number}, (", "), ("),
    }.get(operator, (f"MUTANT_ORDER({number}, (", f"), {operator}, ("))
    # Its operands are no longer one expression: whatever else is about both is outside.
    return around(MUTANTS_MAX, *tokens.operands(at), head, "))") + \
        [(at, (2,), len(operator), middle)]


def with_switches(name, text, numbered, origin):
    tokens, parts, done = Tokens(text), [MACROS, origin(name, 1)], 0
    for at, _, length, new in sorted(edit for number, mutation in numbered
                                     for edit in edits_of(number, mutation, tokens)):
        parts += text[done:at], new
        done = at + length
    return "".join(parts) + text[done:]


def blamed(numbered, log):
    """Those of the lines that the compiler does not take."""
    lines = set(re.findall(r"(?m)^([\w/.]+):(\d+):\d+: (?:error|note: in expansion)", log))
    return {number for number, it in numbered if (it.file, str(it.line_number)) in lines}
