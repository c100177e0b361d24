"""Prints the report of tests/campaigns/coverage from the JSON that llvm-cov exports."""

import json
import os
import sys
from collections import Counter
from pathlib import Path
from typing import NamedTuple

MEASURED = ("framework/", "tools/")
BUILD_FOLDER = "build/coverage/"


class Branch(NamedTuple):
    """One outcome of a condition. Lines and columns count from 1, and the end is exclusive."""

    file: str
    line: int
    column: int
    end_line: int
    end_column: int
    outcome: bool

    def condition(self) -> str:
        lines = Path(self.file).read_bytes().splitlines()[self.line - 1:self.end_line]
        lines[-1] = lines[-1][:self.end_column - 1]
        lines[0] = lines[0][self.column - 1:]
        return " ".join(b" ".join(lines).decode(errors="replace").split())


def read_branches(counts: Path) -> dict[Branch, bool]:
    """Returns whether each branch was taken. A branch of a template is taken if any instance takes it."""
    is_taken: dict[Branch, bool] = {}
    for entry in json.loads(counts.read_text())["data"][0]["files"]:
        # The build records paths from the repository's root, and llvm-cov resolves them in the build folder.
        file = os.path.relpath(entry["filename"]).removeprefix(BUILD_FOLDER)
        if not file.startswith(MEASURED) or not Path(file).exists():
            continue
        for line, column, end_line, end_column, if_true, if_false, *_ in entry["branches"]:
            for outcome, count in ((True, if_true), (False, if_false)):
                branch = Branch(file, line, column, end_line, end_column, outcome)
                is_taken[branch] = is_taken.get(branch, False) or count > 0
    return is_taken


def print_folders(is_taken: dict[Branch, bool]) -> None:
    total = Counter(os.path.dirname(branch.file) for branch in is_taken)
    missed = Counter(os.path.dirname(branch.file) for branch, taken in is_taken.items() if not taken)
    rows = [(folder, total[folder], missed[folder]) for folder in sorted(total)]
    print(f"{'Folder':40} {'Branches':>8} {'Missed':>8} {'Taken':>8}")
    for folder, count, misses in rows + [("all", total.total(), missed.total())]:
        print(f"{folder:40} {count:8} {misses:8} {100 * (count - misses) / count:6.1f} %")


def print_missed(is_taken: dict[Branch, bool], paths: list[str]) -> None:
    for branch, taken in sorted(is_taken.items()):
        if not taken and any(Path(branch.file).is_relative_to(os.path.relpath(path)) for path in paths):
            print(f"{branch.file}:{branch.line}: never {str(branch.outcome).lower()}: {branch.condition()}")


def main(counts: str, *paths: str) -> None:
    is_taken = read_branches(Path(counts))
    if not is_taken:
        sys.exit(f"{counts} has no branches of this repository. Run tests/campaigns/coverage again.")
    if paths:
        print_missed(is_taken, list(paths))
    else:
        print_folders(is_taken)


if __name__ == "__main__":
    main(*sys.argv[1:])
