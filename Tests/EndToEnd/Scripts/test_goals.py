"""Scripts/bench --strict fails on a counted figure that misses its goal, and never on a time."""

import json
import subprocess
import sys
import unittest
from pathlib import Path

GOALS = Path(__file__).parents[2] / "Tools/Answers/goals.py"


class GoalTests(unittest.TestCase):
    def test_exit_status(self):
        for name, unit, holds, status in [
            ("checkPeakMemory", "MB", True, 0),
            ("checkPeakMemory", "MB", False, 1),
            ("instructionsPerUser", "", False, 1),
            ("lists: requests to the fewest", "times", False, 1),
            ("lists: time to the limit", "times", False, 0),
        ]:
            with self.subTest(name=name, holds=holds):
                figures = json.dumps({"figures": [{"name": name, "value": 2, "unit": unit, "goal": "<= 1", "holds": holds}]})
                result = subprocess.run([sys.executable, GOALS], input=figures, capture_output=True, text=True, check=False)
                self.assertEqual(result.returncode, status)
                self.assertEqual("MISSED" in result.stdout, not holds)
