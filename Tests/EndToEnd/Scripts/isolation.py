"""Keeps the tests, and the programs that they start, away from the user's variables, profile and cluster."""

import atexit
import os
import re
import shutil
import tempfile

# It draws the cases of a test that has too many. Without it, and in a long run, all are tried. `isolate` removes the variables.
SAMPLE_SEED = None if "DMCHECK_SCENARIO_SECONDS" in os.environ else os.environ.get("DMCHECK_FIRST_SEED")


def isolate():
    program = os.environ.get("DMCHECK_BIN", "dmcheck")
    for name in [name for name in os.environ if name.startswith("DMCHECK_") or name.lower().endswith("_proxy")]:
        del os.environ[name]
    os.environ["DMCHECK_BIN"] = os.path.abspath(program) if "/" in program else program
    os.environ.update(dict.fromkeys(["DMCHECK_BLUESKY_URL", "DMCHECK_BLUESKY_LINK_URL", "DMCHECK_X_URL"], "http://127.0.0.1:9"))
    # Most tests are about something else than invites and spot checks. The others set this to "false".
    os.environ["DMCHECK_PLAYGROUND"] = "true"

    # Tests put paths into command lines and LD_PRELOAD, where a space or a colon would end them.
    if not re.fullmatch(r"/[A-Za-z0-9/._-]*", os.environ.get("TMPDIR", "")):
        os.environ["TMPDIR"] = tempfile.tempdir = "/tmp"

    scratch = tempfile.mkdtemp(prefix="dmcheck-state-")
    atexit.register(shutil.rmtree, scratch)
    os.environ["XDG_STATE_HOME"] = scratch
    os.environ["XDG_DATA_HOME"] = os.path.join(scratch, "share")
    # Otherwise a command would find the node in ./dmcheck-data.
    os.chdir(scratch)
