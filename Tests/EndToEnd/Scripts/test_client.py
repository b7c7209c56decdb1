"""What the author of a client reads is true: the manual's first client, and OpenAPI's examples and bounds, on a real node."""

import http.client
import json
import re
import ssl
import subprocess
import sys
import tempfile
import unittest
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from machine import ROOT, built_program
from nodes import exchange_patiently

sys.path.append(str(ROOT / "Tests/Tools/Damage"))
from damage import ENVIRONMENT, PATIENCE_SECONDS, wait_until  # noqa: E402

PORT = 9380
SECRET = "s" * 43
TUTORIAL = (ROOT / "Sources/Manual/FirstClient.md").read_text()


def blocks(language: str) -> list[str]:
    return re.findall(f"```{language}\n(.*?)```", TUTORIAL, re.DOTALL)


def shows(example: Any, answer: Any) -> bool:
    """Whether the answer has all that the example has. Times and the ids of leases may differ."""
    if isinstance(example, dict):
        return all(name in answer and shows(value, answer[name]) for name, value in example.items())
    if isinstance(example, list) and example:
        return all(any(shows(item, other) for other in answer) for item in example)
    if isinstance(example, str) and re.fullmatch(r"\d{4}-.*Z|AAF\w{21}", example):
        return len(answer) == len(example)
    return example == answer


def allows(schema: dict[str, Any], text: str) -> bool:
    return schema.get("minLength", 0) <= len(text) <= schema.get("maxLength", len(text)) and bool(re.search(schema.get("pattern", ""), text))


class ClientTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.authority = self.folder / "dmcheck-data/certs/ca.pem"
        self.environment = ENVIRONMENT | {"no_proxy": "*"}
        self.launch(built_program(), "start", "--shards", "1", "--http", f"127.0.0.1:{PORT}", "--peer", f"127.0.0.1:{PORT + 1}")
        wait_until(lambda: self.shell("dmcheck counts", check=False).returncode == 0, "the node serves")
        self.token = f"7.{SECRET}"
        self.document = self.call("GET", "/openapi.json")[1]
        self.operations = {
            f"{method.upper()} {path}": operation for path, item in self.document["paths"].items() for method, operation in item.items()
        }

    def launch(self, *words: str) -> subprocess.Popen[bytes]:
        process = subprocess.Popen(words, cwd=self.folder, env=self.environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def shell(self, commands: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        words = ["bash", "-ec", 'dmcheck() { command "$0" "$@"; }\n' + commands, built_program()]
        result = subprocess.run(words, cwd=self.folder, env=self.environment, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
        self.assertFalse(check and result.returncode, result.stderr)
        return result

    def call(self, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        tls = ssl.create_default_context(cafile=self.authority)
        connection = http.client.HTTPSConnection("127.0.0.1", PORT, context=tls, timeout=PATIENCE_SECONDS)
        text = None if body is None else json.dumps(body)
        answer, content = exchange_patiently(connection, method, path, text, {"Authorization": f"Bearer {self.token}"})
        return answer.status, json.loads(content or "null")

    def register(self) -> None:
        self.assertEqual(self.call("PUT", "/v1/clients/7", {"screenName": "ann", "secret": SECRET})[0], 201)

    def lease(self, service: str) -> str:
        return self.call("POST", "/v1/leases", {"service": service, "waitSeconds": 30})[1]["leases"][0]["id"]

    def request_of(self, operation: str) -> dict[str, Any]:
        return self.operations[operation].get("requestBody", {}).get("content", {}).get("application/json", {})

    def test_the_manuals_calls_through_three_nodes(self) -> None:
        (self.folder / "Scripts").symlink_to(ROOT / "Scripts")
        self.environment |= {"DMCHECK_BIN": built_program(), "DMCHECK_BASE_PORT": str(PORT)}
        self.addCleanup(self.shell, "Scripts/cluster-down --wipe")
        output = self.shell("echo\n".join(blocks("sh"))).stdout
        answers = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
        self.assertEqual(len(answers), 4, output)
        for example, answer in zip(blocks("json"), answers, strict=True):
            self.assertTrue(shows(json.loads(example), answer), answer)

    def launch_program(self, hangs_at: int = 0) -> subprocess.Popen[bytes]:
        """The manual's program, which renews more often. It notes each look-up, and never ends the one with that number."""
        look_up = f"""
    ASKED.append(user)
    with open("asked", "a") as file:
        print(user["screenName"], file=file)
    if len(ASKED) == {hangs_at}:
        threading.Event().wait()"""
        program = "ASKED = []\n" + blocks("python")[0].replace("def check(user):", "def check(user):" + look_up).replace("wait(5)", "wait(0.2)")
        self.environment |= {"URL": f"https://127.0.0.1:{PORT}", "CA": str(self.authority), "ID": "7", "SECRET": SECRET}
        return self.launch(sys.executable, "-c", program)

    def asked(self) -> list[str]:
        (self.folder / "asked").touch()
        return (self.folder / "asked").read_text().split()

    def begin_job(self) -> subprocess.Popen[bytes]:
        """Returns a copy of the program that has begun the second of 30 look-ups, and hangs there."""
        self.shell("dmcheck users add --mark " + " ".join(f"--user user{number}.example" for number in range(30)))
        copy = self.launch_program(hangs_at=2)
        wait_until(lambda: len(self.asked()) == 2, "the program is at its second account")
        return copy

    def done(self) -> int:
        return json.loads(self.shell("dmcheck counts --json").stdout)["done"]

    def test_the_manuals_program_keeps_a_short_lease_to_itself(self) -> None:
        self.begin_job()
        [lease] = self.call("GET", "/v1/leases")[1]["items"]
        self.assertEqual(lease["remaining"], 19)
        path = f"/v1/leases/{lease['id']}"
        wait_until(lambda: self.call("GET", path)[1]["deadline"] > lease["deadline"], "the lease is renewed during a look-up")
        self.assertLessEqual(datetime.fromisoformat(lease["deadline"]) - datetime.now(UTC), timedelta(seconds=31))
        self.launch_program()
        wait_until(lambda: self.done() == 11, "a second copy has answered the other accounts")
        self.assertEqual([len(self.asked()), len(set(self.asked()))], [12, 12])

    def test_the_other_copies_finish_when_one_is_killed(self) -> None:
        self.shell("dmcheck service set dmcheck-bluesky leaseSeconds=3 graceSeconds=1")
        copy = self.begin_job()
        self.launch_program()
        self.launch_program()
        copy.kill()
        wait_until(lambda: self.done() == 30, "the other copies have answered all accounts")

    def test_the_examples(self) -> None:
        sent: set[tuple[str, str]] = set()
        client = self.operations["PUT /v1/clients/{id}"]["parameters"][0]["example"]
        self.token = client + "." + self.request_of("PUT /v1/clients/{id}")["examples"]["usual"]["value"]["secret"]

        def send(operation: str, name: str = "usual", lease: str = "") -> Any:
            sent.add((operation, name))
            request = self.request_of(operation)
            method, path = operation.format(id=client, lease=lease).split()
            status, answer = self.call(method, path, request["examples"][name]["value"] if request else None)
            self.assertLess(status, 300, answer)
            if answer is not None:
                described = self.operations[operation]["responses"][str(status)]["content"]["application/json"]
                self.assertTrue(shows(described["examples"][name]["value"], answer), f"{operation}: {answer}")
            return answer

        self.shell("dmcheck users add --user ann.example --mark")
        for operation in ["PUT /v1/clients/{id}", "GET /v1/clients/{id}", "GET /v1/clients/{id}/services", "GET /v1/limits"]:
            send(operation)
        send("GET /v1/progress")
        wait_until(lambda: "servicesWithWork" in self.call("POST", "/v1/leases", {})[1], "the shard has announced its work")
        send("POST /v1/leases", "workElsewhere")
        lease = send("POST /v1/leases")["leases"][0]["id"]
        for operation in ["GET /v1/leases", "GET /v1/leases/{lease}", "POST /v1/leases/{lease}/renew"]:
            send(operation, lease=lease)
        send("POST /v1/leases/{lease}/results", "verdicts", lease)
        self.shell("dmcheck users add --user ann.example --ask followings,followers")
        send("POST /v1/leases/{lease}/results", "lists", self.lease("followings-bluesky"))
        send("DELETE /v1/leases/{lease}", lease=self.lease("followers-bluesky"))

        send("POST /v1/private-leases", "notVouched")
        self.shell(f"dmcheck client vouch {client}; echo @ann.example >people.csv; dmcheck dataset add people.csv")
        self.shell("dmcheck dataset set people --from me.example")
        grant: dict[str, Any] = {}
        wait_until(lambda: grant.update(self.call("POST", "/v1/private-leases")[1]) or "lease" in grant, "the sender is leased")
        send("POST /v1/private-leases/{lease}/results", "senders", grant["lease"]["id"])
        send("DELETE /v1/clients/{id}")

        for name, operation in self.operations.items():
            if operation["tags"] == ["Client"]:
                self.assertIn(name, dict(sent))
                self.assertLessEqual({(name, example) for example in self.request_of(name).get("examples", [])}, sent)

    def test_tags_and_bounds(self) -> None:
        tags = [tag["name"] for tag in self.document["tags"]]
        for name, operation in self.operations.items():
            self.assertIn(operation["tags"][0], tags)
            if " /v1/" in name:
                self.assertNotEqual(operation["tags"], ["Pages"], f"{name} needs a root in OperationTag")
                for parameter in operation["parameters"]:
                    self.assertNotEqual(parameter["schema"], {"type": "string"}, f"{name} needs a rule in HandlerBounds")

        self.register()
        schemas = self.request_of("PUT /v1/clients/{id}")["schema"]["properties"]
        schemas["id"] = self.operations["PUT /v1/clients/{id}"]["parameters"][0]["schema"]
        trials = {
            "id": ["1", "0", "01", "me", "9" * 19, "1" * 20],
            "secret": ["s" * 42, "s" * 128, "s" * 129, SECRET + "="],
            "screenName": ["a" * 15, "a" * 16, "my-client", "a-b.c", "-a.b", "a.1", "a." * 126 + "a", "a." * 126 + "ab"],
            "displayName": ["", "ü" * 64, "ü" * 65],
        }
        for number, (field, text) in enumerate(((field, text) for field in trials for text in trials[field]), 100):
            body = {"id": number, "screenName": "ann", "secret": SECRET, field: text}
            status = self.call("PUT", f"/v1/clients/{body.pop('id')}", body)[0]
            self.assertEqual(status, 201 if allows(schemas[field], text) else 422, (field, text))

        self.shell("dmcheck users add --user ann --mark")
        path = f"/v1/leases/{self.lease('dmcheck')}/results"
        results = self.request_of("POST /v1/leases/{lease}/results")["schema"]["properties"]["results"]
        self.assertEqual([self.call("POST", path, {"results": [0] * (results["maxItems"] + more)})[0] for more in (0, 1)], [422, 413])
        row = {"screenName": "ann", "verdict": "dm", "profile": {"bio": "b" * 300}}
        self.assertEqual(self.call("POST", path, {"results": [row]})[1]["accepted"], 1)
        self.assertTrue(allows(results["items"]["oneOf"][0]["properties"]["profile"]["properties"]["bio"], "b" * 300))

    def test_a_generator_can_give_each_type_a_name_of_its_own(self) -> None:
        schemas = self.document["components"]["schemas"]
        names = list(schemas)
        for model, schema in schemas.items():
            for field, described in schema["properties"].items():
                if "enum" in described or "properties" in described:
                    names.append(model + described.get("title", field[0].upper() + field[1:]))
        self.assertEqual([name for name in names if names.count(name) > 1], [])
        self.assertIn("awaitingSecond", schemas["ServiceTrust"]["properties"])

    def test_a_generator_knows_a_type_of_each_body(self) -> None:
        for name, operation in self.operations.items():
            if "requestBody" in operation:
                self.assertTrue({"application/json", "application/octet-stream"} & set(operation["requestBody"]["content"]), name)
        upload = self.operations["PUT /v1/datasets/{name}"]["requestBody"]["content"]
        self.assertEqual(list(upload), ["*/*", "application/octet-stream"])

    def test_only_work_that_can_be_leased_is_named(self) -> None:
        self.assertEqual(self.call("GET", "/v1/limits")[0], 401)
        self.register()
        self.assertNotIn("servicesWithWork", self.call("POST", "/v1/leases", {})[1])
        self.shell("dmcheck users add --user ann.example --ask dm,followers")
        wait_until(lambda: len(self.call("POST", "/v1/leases", {})[1].get("servicesWithWork", [])) == 2, "both have work")
        self.shell("dmcheck service pause followers-bluesky")
        self.assertEqual(self.call("POST", "/v1/leases", {})[1]["servicesWithWork"], ["dmcheck-bluesky"])

    def test_made_up_rows_are_counted_and_can_be_taken_back(self) -> None:
        self.register()
        (self.folder / "people.csv").write_text("handle,party\nann,democrats\nbo,\ncy,\nbo,\ndee,\n")
        self.shell("dmcheck dataset add people.csv")
        found = [("ann", "protected", []), ("bo", "dm", ["demo"]), ("cy", "non_dm", ["demo"]), ("dee", "dm", [])]
        results = [{"screenName": name, "verdict": verdict, "flags": flags} for name, verdict, flags in found]
        self.assertEqual(self.call("POST", f"/v1/leases/{self.lease('dmcheck')}/results", {"results": results})[1]["accepted"], 4)

        shown = self.shell("dmcheck dataset show people").stdout
        self.assertIn("\n3 rows are made up", shown)
        export = self.shell("dmcheck dataset export people --only dm")
        self.assertEqual(len(export.stdout.splitlines()), 2)
        self.assertIn("left out: 2 rows flagged demo", export.stderr)
        self.assertIn(" 3 exported rows are made up", self.shell("dmcheck dataset export people -o all.xlsx").stderr)
        self.assertEqual(self.shell("dmcheck dataset export people --only protected").stderr,
                         "refusals: those that any dataset has marked doNotContact\n")
        self.shell(shown.splitlines()[-1])
        self.assertNotIn("made up", self.shell("dmcheck dataset show people").stdout)
