"""The examples of the manual run, and pass a user's strict type check against the installed package."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

PAGE = Path(os.environ.get("TRIVET_MANUAL") or Path(__file__).parents[4]) / "docs/build/python.md"
MISTAKES = """import trivet
trivet.connect().table("t").get(42)
trivet.aio.connect().table("t").get("k").json
trivet.connect().table("t").get("k").json
"""


@pytest.fixture
def program(tmp_path):
    path = tmp_path / "test_shop.py"
    path.write_text("\n".join(re.findall(r"^```python\n(.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)))
    return path


def test_the_examples_run(program, trivet_endpoints):
    # pytest runs the program when it imports it, and then the test at its end.
    command = [sys.executable, "-m", "pytest", "--quiet", program.name]
    ran = subprocess.run(command, cwd=program.parent, capture_output=True, text=True, check=False)
    # tests/manual/previous also runs parts of the page, which can lack that test.
    expected = pytest.ExitCode.OK if "def test_" in program.read_text() else pytest.ExitCode.NO_TESTS_COLLECTED
    assert ran.returncode == expected, ran.stdout + ran.stderr


def test_types_accept_the_examples_and_refuse_mistakes(program):
    program.with_name("mistakes.py").write_text(MISTAKES)
    command = [sys.executable, "-m", "mypy", "--strict", program.name, "mistakes.py"]
    checked = subprocess.run(command, cwd=program.parent, capture_output=True, text=True, check=False)
    places = re.findall(r"^(\S+:\d+): error", checked.stdout, re.MULTILINE)
    assert places == ["mistakes.py:2", "mistakes.py:3", "mistakes.py:4"], checked.stdout + checked.stderr
