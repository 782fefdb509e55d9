"""Lets the scripts of this folder import the package test/harness."""

from pathlib import Path

__path__ = [str(Path(__file__).resolve().parents[1] / "test/harness")]
