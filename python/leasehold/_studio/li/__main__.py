"""Usage: python THIS_DIRECTORY KIND COMMAND..."""

import os
import sys
from pathlib import Path


def main(kind: str, *command: str) -> int:
    here, argv = Path(__file__).parent, list(command)
    # The task's environment may lack the PYTHONPATH through which Studio found us.
    sys.path[:] = [*(path for path in sys.path if Path(path) != here), str(here.parents[2])]
    from leasehold._studio.li import detached, needs, own_arguments, say

    if kind == "command":
        return detached.run(argv)
    arguments = own_arguments(argv)
    problem = f"{argv[0]} is not the `li` of {sys.prefix}" if arguments is None else needs.problem(kind)
    if arguments is None or problem:
        if os.environ["LEASEHOLD_ATTEMPT"] != "1":
            say(f"starting over, since this run cannot be resumed: {problem}")
        return detached.run(argv)
    from leasehold._studio.li.attempt import Attempt

    return Attempt(kind).run(arguments)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
