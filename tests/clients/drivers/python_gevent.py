"""The driver of the synchronous Python client under gevent, whose threads are greenlets."""

import importlib
import sys

if __name__ == "__main__":
    importlib.import_module("gevent.monkey").patch_all()
    import python_driver

    # A plain read of the input would stop all greenlets.
    requests = importlib.import_module("gevent.fileobject").FileObject(sys.stdin.fileno(), "rb", closefd=False)
    python_driver.main(synchronous=True, read_line=requests.readline)
