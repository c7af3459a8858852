"""The groups of cluster/compare that have a command line of their own. cluster/NAME runs NAME.py."""

import runpy
import sys

from .. import lifetime


def run(name: str) -> None:
    lifetime.supervise()
    try:
        runpy.run_module(f"{__name__}.{name}", run_name="__main__")
    except KeyboardInterrupt:
        sys.exit("interrupted")
