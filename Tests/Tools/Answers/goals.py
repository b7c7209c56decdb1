"""Prints the figures of Scripts/bench --json from standard input, and fails if a counted one misses its goal.

Times and rates depend on the machine and its load, so they never fail.
"""

import json
import sys

# Instructions, requests and fsyncs have no unit.
COUNTED_UNITS = {"", "bytes", "MB", "MiB"}

missed = []
for figure in json.load(sys.stdin)["figures"]:
    holds = figure.get("holds", True)
    remark = f"{figure['goal']}: {'holds' if holds else 'MISSED'}" if figure.get("goal") else ""
    print(f"{figure['name']:42} {figure['value']:12} {figure['unit']:12} {remark}".rstrip())
    if not holds and (figure["unit"] in COUNTED_UNITS or "requests" in figure["name"]):
        missed.append(figure["name"])
if missed:
    sys.exit(f"These counted figures miss their goals: {'; '.join(missed)}")
