"""Written by leasehold: editable installs of the checkout import the worktree instead.

This covers interpreters that a command reaches by their path, or through a tool such as `conda run`.
"""

import os
import sys


def enter_layer(layers: "dict[str, str]") -> None:
    """Starts over in the tree's environment on top of this one, so that pip installs there too."""
    prefix = os.path.realpath(sys.prefix)
    layer = layers.get(prefix)
    if not layer or os.path.realpath(layer) == prefix or not os.path.exists(layer + "/pyvenv.cfg"):
        return
    # Another program may have embedded the interpreter.
    if os.path.realpath("/proc/self/exe") == os.path.realpath(sys.executable):
        with open("/proc/self/cmdline", "rb") as file:
            arguments = file.read().split(b"\0")[1:-1]
        os.execv(layer + "/bin/python", [layer + "/bin/python", *arguments])


def redirect(checkout: str, tree: str, untracked: "list[str]") -> None:
    def moved(path: str) -> str:
        real = os.path.realpath(path)
        if not (real + "/").startswith(checkout + "/") or "/site-packages" in real:
            return path
        new = tree + real[len(checkout) :]
        return path if (real + "/").startswith(tuple(untracked)) and not os.path.exists(new) else new

    sys.path[:] = [moved(path) for path in sys.path]
    for name, module in list(sys.modules.items()):
        if name.startswith("__editable__"):
            packages = getattr(module, "MAPPING", {})
            packages.update({package: moved(path) for package, path in packages.items()})
            for paths in getattr(module, "NAMESPACES", {}).values():
                paths[:] = [moved(path) for path in paths]


def run_next() -> None:
    """Runs the module of this name that this one hides."""
    here = os.path.dirname(__file__)
    sys.path[:] = [path for path in sys.path if path != here]
    own = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ImportError as error:
        sys.modules[__name__] = own
        if error.name != __name__:
            raise
