"""Installs the package outside the checkout, without a package index."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from support import COORDINATOR, PROJECT


@pytest.mark.parametrize("source", ["wheel", "git"])
def test_installed_package_commits(source: str, tmp_path: Path) -> None:
    def run(directory: Path, *command: str | Path) -> None:
        subprocess.run(command, cwd=directory, check=True)

    repository, target = tmp_path / "repository", tmp_path / "target"
    copy = shutil.copytree(PROJECT, repository / "clients/python", ignore=shutil.ignore_patterns(".*", "__pycache__"))
    if source == "wheel":
        run(copy, sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", tmp_path)
        requirement = str(next(tmp_path.glob("*.whl")))
    else:
        run(repository, "git", "init", "-q")
        run(repository, "git", "add", ".")
        run(
            repository,
            "git",
            "-c",
            "user.name=Test",
            "-c",
            "user.email=t@example.com",
            "commit",
            "--no-gpg-sign",
            "-qmTest",
        )
        requirement = f"assent-client @ git+file://localhost{repository}#subdirectory=clients/python"
    offline = ["--no-index", "--no-deps", "--no-build-isolation", "--no-cache-dir"]
    run(tmp_path, sys.executable, "-m", "pip", "install", *offline, "--target", target, requirement)

    assert (target / "assent/py.typed").exists()
    script = f"""
import sys, assent
assert assent.__file__.startswith({str(target)!r})
with assent.Assent({COORDINATOR!r}).transaction(): pass
assert not sys.modules.keys() & {{"django", "fastapi", "flask", "psycopg", "sqlalchemy"}}
"""
    run(target, sys.executable, "-c", script)
