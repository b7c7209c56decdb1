"""Compares a Bluesky with the stand-ins, for Scripts/dev/test-bluesky: compare.py PROGRAM LIST URL

The shape of an answer is the set of its fields, each with its type. Bluesky may give further fields. But each field that a
stand-in gives must occur in one of Bluesky's answers to that method, and never with another type.
"""

import csv
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

Shape = set[tuple[str, str]]

STAND_INS = Path(__file__).parent.parent / "StandIns"
VERDICTS = {"all": "dm", "following": "non_dm", "none": "non_dm"}
# The program acts on the values of these fields, so the value is part of the shape.
LITERAL_FIELDS = {"status", "error", "message", "$type"}
# Not every account has every field, so the lists of several are read.
LIST_OWNERS = 5
MISSING_ACCOUNT = "no-such-account.example.com"


def ask(base: str, method: str, **query: Any) -> dict[str, Any]:
    """The answer's body, with its status as a further field."""
    url = f"{base}/xrpc/app.bsky.{method}?{urllib.parse.urlencode(query, doseq=True)}"
    try:
        try:
            answer = urllib.request.urlopen(url, timeout=30)
        except urllib.error.HTTPError as refusal:
            answer = refusal
        with answer:
            return {**json.load(answer), "status": answer.status}
    except (OSError, ValueError, TypeError) as error:
        sys.exit(f"no JSON object from {url}: {error}")


def fields(value: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Every value in an answer, with a path such as profiles[].did."""
    yield path, value
    if isinstance(value, dict):
        for key, item in value.items():
            yield from fields(item, f"{path}.{key}".removeprefix("."))
    elif isinstance(value, list):
        for item in value:
            yield from fields(item, f"{path}[]")


def values(answer: Any, wanted: str) -> list[Any]:
    return [value for path, value in fields(answer) if path == wanted]


def shape(answers: list[dict[str, Any]]) -> Shape:
    return {
        (path, repr(value) if path.rpartition(".")[2] in LITERAL_FIELDS else type(value).__name__)
        for answer in answers
        for path, value in fields(answer)
    }


def differences(expected: Shape, found: Shape) -> Iterator[str]:
    for path in sorted({path for path, _ in expected}):
        wanted, given = ({kind for other, kind in side if other == path} for side in (expected, found))
        if not given:
            yield f"{path} is missing"
        elif given != wanted:
            yield f"{path} is {' or '.join(sorted(given))}, not {' or '.join(sorted(wanted))}"


def ask_about_accounts(base: str, names: list[str], owners: list[str]) -> dict[str, list[dict[str, Any]]]:
    return {
        "getProfiles": [ask(base, "actor.getProfiles", actors=names[start : start + 25]) for start in range(0, len(names), 25)],
        "getProfile": [ask(base, "actor.getProfile", actor=name) for name in names],
        "getProfile of a missing account": [ask(base, "actor.getProfile", actor=MISSING_ACCOUNT)],
        "getFollows": [ask(base, "graph.getFollows", actor=owner, limit=25) for owner in owners],
        "getFollowers": [ask(base, "graph.getFollowers", actor=owner, limit=25) for owner in owners],
    }


def ask_about_relationships(base: str, owner: str) -> dict[str, Any]:
    """Asks about some accounts that the owner follows, and some that follow it."""
    others = [
        did
        for method, key in (("graph.getFollows", "follows"), ("graph.getFollowers", "followers"))
        for did in values(ask(base, method, actor=owner, limit=15), f"{key}[].did")
    ]
    return ask(base, "graph.getRelationships", actor=owner, others=others or [owner])


@contextmanager
def stand_in(script: str, *arguments: Any) -> Iterator[str]:
    """Runs a stand-in on a free port of loopback, and gives its URL."""
    with socket.create_server(("127.0.0.1", 0)) as placeholder:
        port = placeholder.getsockname()[1]
    with subprocess.Popen([sys.executable, STAND_INS / script, *arguments, str(port)], stdout=subprocess.DEVNULL) as process:
        try:
            while True:
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", port)) == 0:
                        break
                if process.poll() is not None:
                    sys.exit(f"the stand-in {script} does not start")
                time.sleep(0.05)
            yield f"http://127.0.0.1:{port}"
        finally:
            process.kill()


def expected_shapes(folder: Path) -> dict[str, Shape]:
    # These members have not opted out, like the organisations. Others in the owner's lists have.
    with stand_in("groups.py") as base:
        answers = ask_about_accounts(base, ["m0.example", "m1.example"], ["did:plc:size250"])
    friends = [
        {"handle": f"{name}.example", "did": f"did:plc:{name}", "setting": "all", "follows": [f"{other}.example"]}
        for name, other in (("ann", "bob"), ("bob", "ann"))
    ]
    (folder / "accounts.json").write_text(json.dumps(friends))
    with stand_in("bluesky.py", folder / "accounts.json") as base:
        answers["getRelationships"] = [ask_about_relationships(base, "did:plc:ann")]
    return {method: shape(found) for method, found in answers.items()}


def run_check(program: str, accounts: str, base: str, folder: Path) -> list[dict[str, str]]:
    table = folder / "answers.csv"
    variables = {**os.environ, "DMCHECK_BLUESKY_URL": base, "XDG_STATE_HOME": str(folder)}
    status = subprocess.run([program, "check", accounts, "-o", table], env=variables, stdin=subprocess.DEVNULL).returncode
    if status != 0:
        sys.exit(f"dmcheck check has failed with the status {status}")
    with table.open(encoding="utf-8-sig", newline="") as file:
        return list(csv.DictReader(file))


def wrong_verdicts(rows: list[dict[str, str]], answers: list[dict[str, Any]]) -> Iterator[str]:
    profiles = {profile.get("did"): profile for answer in answers for profile in values(answer, "profiles[]")}
    for row in rows:
        profile = profiles.get(row["accountID"], {})
        setting = next(iter(values(profile, "associated.chat.allowIncoming")), "following")
        if row["verdict"] != VERDICTS.get(str(setting)):
            yield f"check: {row['currentName']} is {row['verdict']}, but its setting is {setting!r}"


def compare(program: str, accounts: str, base: str, folder: Path) -> list[str]:
    rows = run_check(program, accounts, base, folder)
    shown = [row for row in rows if row["verdict"] in VERDICTS.values()]
    if 2 * len(shown) <= len(rows):
        return [f"check: only {len(shown)} of {len(rows)} accounts were found"]
    ids = [row["accountID"] for row in shown]
    answers = ask_about_accounts(base, ids, ids[:LIST_OWNERS])
    answers["getRelationships"] = [ask_about_relationships(base, owner) for owner in ids[:LIST_OWNERS]]
    findings = list(wrong_verdicts(shown, answers["getProfiles"]))
    for method, expected in expected_shapes(folder).items():
        findings += [f"{method}: {difference}" for difference in differences(expected, shape(answers[method]))]
        settings = {str(value) for path, value in fields(answers[method]) if path.endswith(".allowIncoming")}
        findings += [f"{method}: allowIncoming has the new value {value!r}" for value in sorted(settings - set(VERDICTS))]
    return findings


def main(program: str, accounts: str, base: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        findings = compare(program, accounts, base.rstrip("/"), Path(folder))
    if findings:
        sys.exit("\n".join([f"{base} differs from the stand-ins. Adapt them, and then the program:", *findings]))
    print(f"{base} answers like the stand-ins")


if __name__ == "__main__":
    main(*sys.argv[1:])
