"""Runs `python3 -m replicated_log`."""

from ._program import _run_program

_run_program()
