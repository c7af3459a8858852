"""One module for each feature, with its model, its steps and its checks. `load` finds them, so a new file is enough."""

import importlib
import pkgutil


def load() -> None:
    """Imports all features, which registers their steps."""
    for module in pkgutil.iter_modules(__path__):
        importlib.import_module(f"{__name__}.{module.name}")
