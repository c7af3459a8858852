"""Makes a failing day short: removes steps, nodes and options while the same kind of fault remains."""

import time
from collections.abc import Callable
from dataclasses import MISSING, fields, replace

from runner import Finding, Script


def shrink(finding: Finding, replay: Callable[[Script], Finding | None], seconds_max: float) -> Finding:
    """The shortest finding that `replay` confirms within the time."""
    deadline, best = time.monotonic() + seconds_max, finding

    def fails(script: Script) -> bool:
        nonlocal best
        found = replay(script) if time.monotonic() < deadline else None
        best = found or best
        return found is not None

    if best.script.nodes > 1:
        fails(replace(best.script, nodes=1))
    # Most steps only read, and few faults need a read before the last step.
    steps = best.script.steps
    fails(replace(best.script, steps=[step for step in steps[:-1] if not step.reads_only] + steps[-1:]))
    size = len(best.script.steps)
    while size > 1:
        size = (size + 1) // 2
        # Later steps depend on earlier ones, so they go first.
        end = len(best.script.steps)
        while end > 0:
            steps, start = best.script.steps, max(end - size, 0)
            fails(replace(best.script, steps=steps[:start] + steps[end:]))
            end = min(start, len(best.script.steps))
    for index, step in enumerate(best.script.steps):
        for option in fields(step):
            steps = best.script.steps
            is_set = option.default is not MISSING and getattr(step, option.name) != option.default
            # A replay that fails earlier has fewer steps.
            if is_set and index < len(steps):
                plain = replace(steps[index], **{option.name: option.default})
                fails(replace(best.script, steps=[*steps[:index], plain, *steps[index + 1 :]]))
    return best
