"""The functions of a file as clang understands them, for rules that have to know types."""
import functools
import json
import re
import shlex

from tree import ROOT, output_of, stop

try:
    from clang import cindex
except ImportError:
    stop("there is no python3-clang-22: run cluster-scripts/packages")

Kind, Type = cindex.CursorKind, cindex.TypeKind
INTEGERS = {Type.BOOL, Type.CHAR_S, Type.SCHAR, Type.UCHAR, Type.SHORT, Type.USHORT, Type.INT,
            Type.UINT, Type.LONG, Type.ULONG, Type.LONGLONG, Type.ULONGLONG, Type.ENUM}


@functools.cache
def commands():
    path = ROOT / "build/compile_commands.json"
    if not path.exists():
        output_of("cmake", "--preset", "release")
    return {it["file"]: it["command"] for it in reversed(json.loads(path.read_text()))}


def flags_of(name):
    words = shlex.split(commands().get(str(ROOT / name), "").replace("-isystem ", "-I"))
    return [word for word in words if word.startswith(("-I", "-D", "-std"))]


def unqualified(of):
    return re.sub(r"\bconst\b ?", "", of.spelling).strip()


class Node:
    """`text` is what stands in the file, a character for each byte. `scope` has the parameters and
    the variables with a value that can be named here."""

    def __init__(self, cursor, parent, source, scope):
        extent = cursor.extent
        self.cursor, self.kind, self.parent, self.scope = cursor, cursor.kind, parent, scope
        self.begin, self.end = extent.start.offset, extent.end.offset
        self.source, self.text, self.children = source, source[self.begin:self.end], []

    @functools.cached_property
    def type(self):
        return self.cursor.type.get_canonical()

    @property
    def is_integer(self):
        return self.type.kind in INTEGERS

    @property
    def is_cast(self):
        """One that is not written."""
        return self.kind == Kind.UNEXPOSED_EXPR and len(self.children) == 1

    @property
    def is_path(self):
        """It can be computed twice."""
        return re.fullmatch(r"[a-z_][\w.\[\]]*(->[\w.\[\]]+)*", self.text) is not None

    @functools.cached_property
    def operator(self):
        if self.kind not in (Kind.BINARY_OPERATOR, Kind.COMPOUND_ASSIGNMENT_OPERATOR):
            return None
        return self.source[self.children[0].end:self.children[1].begin].strip()

    @property
    def user(self):
        """What is done with its value."""
        node = self.parent
        while node.is_cast or node.kind == Kind.PAREN_EXPR:
            node = node.parent
        return node

    @property
    def bare(self):
        node = self
        while node.is_cast or node.kind == Kind.PAREN_EXPR:
            node = node.children[0]
        return node


def children_that_run(node):
    """Not what the compiler has to know: sizes, labels, values of statics."""
    children = list(node.cursor.get_children())
    if node.kind == Kind.VAR_DECL:
        is_static = node.cursor.storage_class == cindex.StorageClass.STATIC
        return children[-1:] if " =" in node.text and not is_static else []
    if node.kind in (Kind.CASE_STMT, Kind.COMPOUND_LITERAL_EXPR, Kind.CSTYLE_CAST_EXPR):
        return children[-1:]
    return [] if node.kind in (Kind.CXX_UNARY_EXPR, Kind.STATIC_ASSERT, Kind.ENUM_DECL,
                               Kind.STRUCT_DECL, Kind.PARM_DECL) else children


def grow(node, macros, nodes):
    """Of a macro only the outermost node is taken, and it has no children."""
    nodes.append(node)
    if macros.get(node.begin, -1) >= node.end:
        node.kind = Kind.MACRO_INSTANTIATION
        return
    scope = node.scope
    for cursor in children_that_run(node):
        child = Node(cursor, node, node.source, scope)
        node.children.append(child)
        grow(child, macros, nodes)
        declared = child.children if child.kind == Kind.DECL_STMT else [child]
        scope += tuple(it.cursor for it in declared if it.kind == Kind.PARM_DECL or
                       (it.kind == Kind.VAR_DECL and it.children))


def functions_of(name, source):
    """The name of each, and its nodes."""
    unit = cindex.Index.create().parse(
        str(ROOT / name), flags_of(name),
        options=cindex.TranslationUnit.PARSE_DETAILED_PROCESSING_RECORD)
    own = [it for it in unit.cursor.get_children()
           if it.kind in (Kind.MACRO_INSTANTIATION, Kind.FUNCTION_DECL) and
           str(it.location.file) == unit.spelling]
    macros = [(it.extent.start.offset, it.extent.end.offset) for it in own
              if it.kind == Kind.MACRO_INSTANTIATION]
    macros = {at: end for begin, end in reversed(macros) for at in range(begin, end)}
    for cursor in own:
        if cursor.kind == Kind.FUNCTION_DECL and cursor.is_definition():
            nodes = []
            grow(Node(cursor, None, source, ()), macros, nodes)
            yield cursor.spelling, nodes
