"""Finds import cycles between the files of src/, and between its top folders.

A module may use its ancestors, since a folder's shared types are in its `mod.rs`. A re-export is followed to the
definition, and is not itself a use. Tests do not count.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from graphlib import CycleError, TopologicalSorter

Module = tuple[str, ...]
Graph = dict[Module, set[Module]]

NOT_CODE = re.compile(r"""//[^\n]*|\br(#*)".*?"\1|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])'""", re.DOTALL)
TESTS = re.compile(r"(?ms)^#\[cfg\((all\()?test\b[^\n]*\n(pub\S* )?mod \w+ \{.*?^\}")
USE = re.compile(r"(\bpub\S* )?\buse ([\w:{][^;]*);")
PATH = re.compile(r"(?<![\w:])\w+(?:::\w+)+")


def leaves(tree: str) -> Iterator[tuple[str, Module]]:
    """Yields each name that a `use` declares, with its path."""
    while group := re.search(r"([\w:]*)\{([^{}]*)\}", tree):
        paths = (group[1] + part.strip() for part in group[2].split(",") if part.strip())
        tree = tree[: group.start()] + ",".join(paths) + tree[group.end() :]
    for leaf in tree.split(","):
        text, _, alias = leaf.strip().partition(" as ")
        path = tuple(text.removesuffix("::self").split("::"))
        yield alias or path[-1], path


class Crate:
    def __init__(self, files: dict[str, str]) -> None:
        self.names: dict[Module, dict[str, Module]] = {}
        self.uses: dict[Module, list[Module]] = {}
        for name, text in files.items():
            found = re.fullmatch(r"src/(.*?)(/mod|(?<=^src/)lib)?\.rs", name)
            if found and not re.search(r"\btests\b", name):
                self.read(tuple(filter(None, found[1].split("/"))), TESTS.sub("", NOT_CODE.sub("", text)))

    def read(self, module: Module, code: str) -> None:
        body = USE.sub("", code)
        words = set(re.findall(r"\w+", body))
        self.names[module] = {}
        self.uses[module] = [tuple(path.split("::")) for path in PATH.findall(body)]
        for is_exported, tree in USE.findall(code):
            for name, path in leaves(tree):
                self.names[module][name] = path
                if not is_exported or name in words:
                    self.uses[module].append(path)

    def resolve(self, module: Module, path: Module, seen: tuple[Module, ...] = ()) -> Module:
        """The module that defines what `path` names in `module`."""
        for index, part in enumerate(path):
            imported = self.names.get(module, {}).get(part)
            if part in ("crate", "leasehold"):
                module = ()
            elif part == "super":
                module = module[:-1]
            elif (*module, part) in self.names:
                module = (*module, part)
            elif imported and (*module, part) not in seen:
                return self.resolve(module, imported + path[index + 1 :], (*seen, (*module, part)))
            elif part != "self":
                break
        return module

    def graph(self) -> Graph:
        graph: Graph = defaultdict(set)
        for module, paths in self.uses.items():
            for used in {self.resolve(module, path) for path in paths}:
                if not module or used == module[: len(used)]:
                    continue
                if used[0] == module[0]:
                    graph[module].add(used)
                else:
                    graph[(module[0], "*")].add((used[0], "*"))
        return graph


def cycles(files: dict[str, str]) -> Iterator[str]:
    """Yields cycles such as `a::b -> a::c -> a::b`."""
    graph = {module: sorted(used) for module, used in Crate(files).graph().items()}
    while True:
        try:
            TopologicalSorter(graph).prepare()
        except CycleError as error:
            cycle = error.args[1][::-1]
            yield " -> ".join(map("::".join, cycle))
            graph[cycle[0]].remove(cycle[1])
        else:
            return
