"""The rules that know types: a condition that lacks a part, the field or variable beside the right
one, a value that is not passed on. Each gives, for a node of syntax.py, what is wrong, what stands
there instead, and the code before and after it that makes it so while mutation @ is on.

Where it can, that code asks for the switch only if the two differ; a test in which they never do
is not run with it.
"""
import difflib
import hashlib
import json
import re

from syntax import Kind, Type, functions_of, unqualified
from tree import ROOT, WORK

FOUND = WORK / "slips"  # by what they were found in: parsing all files takes minutes
OWN_TEXT = "".join((ROOT / "tests/mutants" / it).read_text() for it in ("slips.py", "syntax.py"))

ALIKE_MIN = 0.55  # of the names of two numbers or texts that somebody might confuse
COMPARES = ("==", "!=", "<", "<=", ">", ">=")
ZEROS = ("0", "NULL", "false", "COLUMBA_OK")
TAKES_A_LENGTH = r"(sodium_)?memcmp|strncmp|randombytes_buf|crypto_\w+_update"
# Leaks are for the sanitizers.
CLEANS_UP = r"\{\s*\w*(free|clear|destroy|release|close)\w*\([^;]*;\s*\}"


def never(node):
    return node, "false", "((", ") && !MUTANT(@))"


def always(node):
    return node, "true", "((", ") || MUTANT(@))"


def number_for(node, other, shown=None):
    return (node, shown or other, "({ __auto_type a_@ = (0, ",
            f"); __typeof__(a_@) b_@ = {other}; a_@ != b_@ && MUTANT(@) ? b_@ : a_@; }})")


def clause(node):
    """A part of a condition is not looked at."""
    if node.operator in ("&&", "||"):
        yield from ((always if node.operator == "&&" else never)(side) for side in node.children
                    if side.bare.operator != node.operator)


def branch(node):
    """A case is not provided for."""
    if node.kind in (Kind.IF_STMT, Kind.CONDITIONAL_OPERATOR):
        condition, then = node.children[:2]
        if condition.bare.operator != "||" and not re.fullmatch(CLEANS_UP, then.text):
            yield never(condition)
        if node.kind == Kind.CONDITIONAL_OPERATOR and condition.bare.operator != "&&":
            yield always(condition)
    elif node.kind == Kind.CONTINUE_STMT:
        yield node, "break", "if (MUTANT(@)) break; else ", ""


def initialiser(node):
    """A field is not given."""
    if node.parent and node.parent.kind == Kind.INIT_LIST_EXPR and node.text.startswith("."):
        value = node.children[-1]
        if value.text.startswith(("{", '"', "PTHREAD_")) or value.text in ZEROS:
            return
        if value.is_integer:
            yield number_for(value, "0")
        elif value.type.kind in (Type.POINTER, Type.RECORD):
            none = f"({unqualified(value.type)}){{0}}" if value.type.kind == Type.RECORD else "0"
            yield value, "0", f"(MUTANT(@) ? {none} : (", "))"


def beside(node, name, cursors):
    """Of those that have its type, the one whose name is most like its own."""
    def likeness(other):
        return difflib.SequenceMatcher(None, name, other).ratio()

    spelled = (lambda of: of.spelling) if node.type.kind == Type.POINTER else unqualified
    own = spelled(node.type)
    names = [it.spelling for it in cursors if it.spelling not in (name, "") and
             spelled(it.type.get_canonical()) == own]
    best = max(names, key=likeness, default=None)
    says_what_it_is = re.search(r"struct |enum |_Bool", own)
    return best if best and (says_what_it_is or likeness(best) >= ALIKE_MIN) else None


def confused(node, name, cursors):
    is_read = node.parent.is_cast
    is_lent = node.parent.kind == Kind.UNARY_OPERATOR and node.parent.text[0] == "&"
    other = node.is_path and (is_read or is_lent) and beside(node, name, cursors)
    if not other:
        return
    path = node.text[:-len(name)] + other
    if is_read and node.is_integer:
        yield number_for(node, path, other)
    elif node.type.kind == Type.RECORD or (is_read and node.type.kind == Type.POINTER):
        yield node, other, f"(*(MUTANT(@) ? &{path} : &", "))"


def field(node):
    if node.kind == Kind.MEMBER_REF_EXPR and node.cursor.spelling:
        record = node.cursor.referenced.semantic_parent
        if record.kind == Kind.STRUCT_DECL:
            yield from confused(node, node.cursor.spelling, record.type.get_fields())


def variable(node):
    if node.kind == Kind.DECL_REF_EXPR and any(it.spelling == node.text for it in node.scope):
        yield from confused(node, node.text, node.scope)


def constant(node):
    """Another one of its kind is passed on. One that is compared with has its clause."""
    if node.kind == Kind.MACRO_INSTANTIATION and node.text in ("true", "false"):
        is_given = node.parent.parent.kind == Kind.INIT_LIST_EXPR
        if node.parent.kind != Kind.WHILE_STMT and not (is_given and node.text == "true"):
            yield node, "true" if node.text == "false" else "false", "(MUTANT(@) ^ ", ")"
    elif node.kind == Kind.DECL_REF_EXPR and node.text.isupper() and \
            node.user.operator not in COMPARES and node.user.parent.kind != Kind.INIT_LIST_EXPR:
        enum = node.cursor.referenced.semantic_parent
        if enum.kind == Kind.ENUM_DECL and enum.spelling:
            names = [it.spelling for it in enum.get_children() if it.spelling != node.text and
                     it.spelling.isupper() and not it.spelling.endswith("_COUNT")]
            for other in difflib.get_close_matches(node.text, names, 1, 0):
                yield node, other, f"(MUTANT(@) ? {other} : ", ")"


def amount(node):
    """A term is forgotten, a sum begins anew, a length is short."""
    if node.operator in ("+", "-") and node.is_integer and node.children[1].is_integer:
        if node.children[1].text != "1" or node.user.operator not in COMPARES:
            yield number_for(node.children[1], "0")
    elif node.operator in ("+=", "|=") and node.is_integer and node.children[0].is_path:
        path = node.children[0].text
        yield node, "=", f"({path} != 0 && MUTANT(@) ? {path} = 0 : 0, ", ")"
    elif node.kind == Kind.CALL_EXPR and re.fullmatch(TAKES_A_LENGTH, node.cursor.spelling):
        yield node.children[-1], "half", "((", ") >> MUTANT(@))"


RULES = clause, branch, initialiser, field, variable, constant, amount


def found_in(name, text):
    """Rule, function, begin, end, what is there instead, and the code before and after."""
    raw = text.encode()

    def at(offset):
        return offset if len(raw) == len(text) else len(raw[:offset].decode())

    return [(rule.__name__, function, at(wrong.begin), at(wrong.end), *rest)
            for function, nodes in functions_of(name, raw.decode("latin-1"))
            for node in nodes for rule in RULES
            for wrong, *rest in rule(node) if wrong.text.count("(") == wrong.text.count(")")]


class Slip:
    """It is known by its function and the text of its lines."""

    def __init__(self, file, text, found):
        self.rule, function, self.begin, self.end, instead, self.head, self.tail = found
        self.file, self.note = file, ""
        self.line_number = text.count("\n", 0, self.begin) + 1
        first, last = text.rfind("\n", 0, self.begin), text.find("\n", self.end)
        self.shown = " ".join(f"{function}: {text[first:self.begin]}[{text[self.begin:self.end]} → "
                              f"{instead}]{text[self.end:last]}".split())
        self.key = hashlib.sha256(f"{file}\t{self.shown}".encode()).hexdigest()[:10]

    def wrapping(self, number):
        return self.begin, self.end, *(it.replace("@", str(number)) for it in (self.head, self.tail))


def slips_of(name, text):
    """Of those that are alike, the first."""
    path = FOUND / hashlib.sha256((OWN_TEXT + name + text).encode()).hexdigest()[:20]
    if not path.exists():
        found = found_in(name, text)
        FOUND.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps(found))
    slips = [Slip(name, text, found) for found in json.loads(path.read_text())]
    return list(reversed({it.key: it for it in reversed(slips)}.values()))
