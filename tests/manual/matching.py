"""Compares the output on a page with the real output."""

import re

GAP = "…"
VERSION = r"(?<![0-9A-Za-z])[1-9]\d{17}(?![0-9A-Za-z])"
ORDER_ID = r"\bo-[0-9a-z]{16}\b"
TIME = r"\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z"
NUMBER = r"\d+(?:[.,]\d+)*"
KINDS = (VERSION, ORDER_ID, TIME)
SAMPLE = re.compile(f"({'|'.join(KINDS)})")


class Samples:
    """Maps the versions, order ids and times on one page to those of this run."""

    def __init__(self) -> None:
        self.real: dict[str, str] = {}

    def fill(self, command: str) -> str:
        """Replaces the samples in a command by their real values."""
        return SAMPLE.sub(lambda sample: self.real.get(sample[0], sample[0]), command)

    def match(self, expected: list[str], output: str, *, numbers_vary: bool = False) -> bool:
        """Whether the output equals the expected lines. If so, remembers the real values of new samples."""
        groups: dict[str, str] = {}
        pattern = ""
        for line in normalize(expected):
            if line == GAP:
                pattern += r"(?:.*\n)*?"
                continue
            # `split` alternates between other text and samples.
            for index, part in enumerate(SAMPLE.split(line)):
                pattern += self.sample_pattern(part, groups) if index % 2 else text_pattern(part, numbers_vary=numbers_vary)
            pattern += r"\n"
        found = re.fullmatch(pattern, "".join(f"{line}\n" for line in normalize(output.splitlines())))
        if found:
            self.real.update((sample, found[group]) for sample, group in groups.items())
        return found is not None

    def sample_pattern(self, sample: str, groups: dict[str, str]) -> str:
        """The pattern for one sample. Adds the name of its group to `groups` if the sample is new."""
        kind = next(kind for kind in KINDS if re.fullmatch(kind, sample))
        if sample not in self.real and sample not in groups:
            groups[sample] = f"sample{len(groups)}"
            return f"(?P<{groups[sample]}>{kind})"
        # Two events can share a millisecond on the page and not in this run.
        if kind == TIME:
            return kind
        return re.escape(self.real[sample]) if sample in self.real else f"(?P={groups[sample]})"


def text_pattern(text: str, *, numbers_vary: bool) -> str:
    """The pattern for a part of a line without samples."""
    parts = re.split(NUMBER, text) if numbers_vary else [text]
    return NUMBER.join(".*".join(map(re.escape, part.split(GAP))) for part in parts)


def normalize(lines: list[str]) -> list[str]:
    """Drops empty lines and repeated blanks, because the width of a column depends on its values."""
    return [" ".join(line.split()) for line in lines if line.strip()]
