"""Prints findings and counts, and decides whether a run has shown anything."""

from collections import Counter

from day import Step
from runner import Finding

OUTCOMES = ("done", "refused", "skipped", "wrong")
# From this number of steps on, each feature must have succeeded; from the second on, each kind of step.
STEPS_FOR_ALL_FEATURES = 300
STEPS_FOR_ALL_KINDS = 4_000
SHOWN_SEEDS_MAX = 10

Counts = Counter[tuple[str, str]]


def finding_text(finding: Finding, seeds: list[int]) -> str:
    """A fault with the commands that lead to it."""
    where = f" (seeds: {', '.join(map(str, seeds[:SHOWN_SEEDS_MAX]))}{', …' * (len(seeds) > SHOWN_SEEDS_MAX)})"
    lines = [f"FAULT {finding.fault.kind}{where if seeds else ''}"]
    lines += [f"    {line}" for line in finding.transcript]
    return "\n".join([*lines, f"    # {finding.fault.detail}".replace("\n", "\n    # ")])


def counts_text(counts: Counts) -> str:
    """A table of the steps by kind and outcome."""
    rows = [["feature", "step", *OUTCOMES]]
    for name, kind in Step.kinds.items():
        rows.append([kind.feature(), name, *(str(counts[name, outcome]) for outcome in OUTCOMES)])
    return "\n".join(f"{row[0]:10}{row[1]:20}" + "".join(f"{cell:>9}" for cell in row[2:]) for row in rows)


def vacuous(counts: Counts) -> list[str]:
    """The reasons why a run without faults proves too little."""
    total = counts.total()
    done = Counter(
        {name: counts[name, "refused" if kind.always_refused else "done"] for name, kind in Step.kinds.items()}
    )
    problems = [f"only {done.total()} of {total} steps succeeded"] if 2 * done.total() <= total else []
    if total >= STEPS_FOR_ALL_KINDS:
        problems += [f"no step {name} succeeded" for name in Step.kinds if not done[name]]
    elif total >= STEPS_FOR_ALL_FEATURES:
        shown = {kind.feature() for name, kind in Step.kinds.items() if done[name]}
        features = sorted({kind.feature() for kind in Step.kinds.values()} - shown)
        problems += [f"no step of {feature} succeeded" for feature in features]
    return problems
