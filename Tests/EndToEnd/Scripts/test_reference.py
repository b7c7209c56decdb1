"""The manual's reference of settings and metrics describes the program that was built."""

import subprocess
import unittest

from machine import ROOT


class ReferenceTest(unittest.TestCase):
    def test_the_page_is_up_to_date(self) -> None:
        result = subprocess.run([ROOT / "Scripts/dev/update-reference", "--check"], capture_output=True, text=True)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
