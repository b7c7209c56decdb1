"""Prints the figures of a measurement, as a table or as the JSON of Scripts/bench."""

import json
from collections.abc import Iterable

# The name, the value, its unit, and the highest value that meets the goal, if there is one.
Figure = tuple[str, float, str, float | None]


def print_figures(figures: Iterable[Figure], is_json: bool) -> None:
    """A row of the table appears as soon as its figure is known."""
    entries = []
    for name, value, unit, goal in figures:
        limit = {} if goal is None else {"goal": f"at most {round(goal, 2)}", "holds": value <= goal}
        entries.append({"name": name, "value": round(value, 2), "unit": unit, **limit})
        if not is_json:
            remark = f"{limit['goal']}: {'holds' if limit['holds'] else 'MISSED'}" if limit else ""
            print(f"{name:44} {value:7.2f} {unit:6} {remark}", flush=True)
    if is_json:
        print(json.dumps({"figures": entries}))
