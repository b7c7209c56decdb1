"""For the tests of backups: a node with a little of everything, its volunteers, and all that an operator can see of it."""

import re

from nodes import Node, wait_until

SECRET = "s" * 43
# The clients.
VOUCHED, PLAIN, REVERTED, QUARANTINED = 1, 2, 3, 4
SENDER = 99
FIRST_MEMBERS = range(30, 42)
# The fields of a dataset that its organiser has chosen.
TERMS = ("ask", "maxConnections", "maxAgeSeconds", "everySeconds", "details", "title", "source")


def did(number):
    return "did:plc:" + f"{number:024}".translate(str.maketrans("0123456789", "abcdefghij"))


def number_of(user):
    if user.startswith("did:"):
        return int(user[8:].translate(str.maketrans("abcdefghij", "0123456789")))
    return int(re.search(r"\d+", user)[0])


def account(number):
    return {"accountID": did(number), "currentName": f"p{number}.example.org"}


def table(numbers):
    return "handle\n" + "".join(f"p{number}.example.org\n" for number in numbers)


def names(prefix):
    """Enough users on X to be in every shard."""
    return [f"{prefix}{number}" for number in range(15)]


GROUP = f"https://bsky.app/profile/{did(SENDER)}/followers"
LIST = f"https://bsky.app/profile/{did(SENDER)}/lists/energy"


class Office(Node):
    def __init__(self, data, *options):
        super().__init__(data, "--insecure-http", *options)
        # What the platforms answer.
        self.verdict, self.group = "dm", FIRST_MEMBERS
        self.earlier_states = []

    def fill(self):
        self.call("PATCH", "/v1/settings", {"malfunction": {"enabled": False}, "requestsPerSecondPerClient": 10_000})
        for service in ("dmcheck", "extra", "resting", "held", "followings"):
            self.call("PUT", f"/v1/services/{service}", {"maxDepth": 0} if service == "followings" else {})
        self.call("PUT", "/v1/services/sampled", {"trust": "sampled"})
        for client in (VOUCHED, PLAIN, REVERTED, QUARANTINED):
            self.register(client)
        self.call("POST", f"/v1/clients/{VOUCHED}/vouch", {})
        self.call("POST", f"/v1/clients/{QUARANTINED}/quarantine", {"reason": "a test"})
        self.call("POST", "/v1/invites", {"uses": 1, "expiresInSeconds": 86400})

        for client, prefix in ((PLAIN, "checked"), (REVERTED, "doubted")):
            self.add(prefix, "dmcheck")
            self.work("dmcheck", client)
        self.add("owner", "followings")
        self.call("PUT", "/v1/datasets/members?ask=dm,followings", table(range(15)))
        self.call("PUT", f"/v1/datasets/fans?from=p{SENDER}.example.org&source={GROUP}", table(self.group))
        self.call("PUT", f"/v1/datasets/listed?source={LIST}", table(self.group))
        # Only an account that a reading has seen can leave the list.
        self.call("POST", "/v1/datasets/listed/rechecks", {})
        self.finish()
        self.call("PUT", f"/v1/datasets/members/notes/{did(1)}", {"note": "asked", "doNotContact": True})
        self.call("DELETE", "/v1/users/checked0?block=true")

        self.call("POST", f"/v1/clients/{REVERTED}/revert", {})
        self.await_revert(REVERTED)
        self.add("unmarked")
        for service in ("extra", "resting", "held"):
            self.add(service, service)
        self.call("POST", "/v1/services/resting/pause", {})
        self.lease("held", PLAIN)

    def add(self, prefix, service=None):
        mark = {"mark": {"service": service}} if service else {}
        return self.call("POST", "/v1/users", {"users": [{"screenName": name} for name in names(prefix)], **mark})

    def await_revert(self, client):
        wait_until(lambda: self.items(f"/v1/clients/{client}/reverts")[0]["state"] == "done", "the revert ends")

    # The volunteers

    def register(self, client, **more):
        capability = {"usersPerWindow": 100_000, "byID": True}
        self.call("PUT", f"/v1/clients/{client}", {"screenName": f"client{client}", "secret": SECRET, "capability": capability, **more})

    def call_as(self, client, method, path, body=None):
        return self.call(method, path, body, f"{client}.{SECRET}")

    def lease(self, service, client):
        return self.call_as(client, "POST", "/v1/leases", {"service": service, "count": 10, "waitSeconds": 1})["leases"]

    def result(self, service, name):
        number, on_bluesky = number_of(name), service.endswith("-bluesky")
        row = {"screenName": name, **(account(number) if on_bluesky else {})}
        if not service.startswith("follow"):
            return {**row, "verdict": self.verdict}
        other = (number + 1) % 15
        related = {"screenName": f"p{other}.example.org", "accountID": did(other)} if on_bluesky else {"screenName": f"found{other}"}
        return {**row, "related": [related]}

    def work(self, service, client=VOUCHED):
        def is_done():
            counts = self.call("GET", f"/v1/counts?service={service}")
            if counts["pending"] + counts["bucketed"] + counts["leased"] == 0:
                return True
            for lease in self.lease(service, client):
                results = [self.result(service, user["screenName"]) for user in lease["users"]]
                receipt = self.call_as(client, "POST", f"/v1/leases/{lease['id']}/results", {"results": results})
                assert not receipt["rejected"], receipt
            return False

        wait_until(is_done, f"{service} has handed out all its work")

    def private_result(self, lease):
        if lease["kind"] == "senders":
            return {"senders": [{"state": "active", **account(SENDER)}]}
        if lease["kind"] == "ties":
            follows = {other: [0] * (number_of(other) in self.group) for other in lease["accounts"]}
            return {"ties": [{"accountID": other, "follows": follows[other], "followedBy": [], "blocked": []} for other in follows]}
        members = {"members": [account(number) for number in self.group], "ending": "whole"}
        return {"source": lease["source"], **(members if lease["kind"] == "members" else {})}

    def finish(self, client=VOUCHED, only=""):
        """Answers all that waits in the active services whose names end with `only`."""

        def is_done():
            while lease := self.call_as(client, "POST", "/v1/private-leases?allGroups=true", {}).get("lease"):
                self.call_as(client, "POST", f"/v1/private-leases/{lease['id']}/results", self.private_result(lease))
            for service in self.items("/v1/services"):
                if service["state"] == "active" and service["name"].endswith(only):
                    self.work(service["name"], client)
            return not any(dataset["waiting"] or dataset.get("waitingFor") for dataset in self.items("/v1/datasets"))

        wait_until(is_done, "the datasets are complete")

    # What an operator sees

    def remember_state(self):
        self.earlier_states.append(self.state())

    def state(self):
        """Each value is one thing, which a restore must give in one form as a whole."""
        state = {"settings": self.call("GET", "/v1/settings"), "invites": self.items("/v1/invites")}
        state["do not contact"] = self.items("/v1/do-not-contact")
        for client in self.items("/v1/clients"):
            state["client", client["id"]] = (client["state"], client.get("vouched"))
        for service in self.items("/v1/services"):
            state["service", service["name"]] = service
            for user in self.lines("GET", f"/v1/export?service={service['name']}"):
                if user["state"] != "unmarked":
                    state["task", service["name"], user["screenName"]] = user["state"].replace("bucketed", "pending")
                    state["verdict", service["name"], user["screenName"]] = user["verdict"]
        for prefix in ("checked", "doubted"):
            state["verdicts of one client", prefix] = [state.get(("verdict", "dmcheck", name)) for name in names(prefix)]
        for dataset in self.items("/v1/datasets"):
            name = dataset["name"]
            rows = self.items(f"/v1/datasets/{name}/rows")
            # A group's new members arrive one by one, after the rows of the file.
            of_file = rows[:len(FIRST_MEMBERS)] if dataset.get("source") else rows
            state["dataset", name] = ([dataset.get(term) for term in TERMS], [row["handle"] for row in of_file])
            state |= {("left", name, row["accountID"]): True for row in rows if "left" in row["flags"].split()}
            state["notes", name] = [(row["accountID"], row["note"]) for row in rows if row.get("note")]
        edges = self.lines("GET", "/v1/export?what=relations&service=followings-bluesky")
        return state | {("follows", edge["from"], edge["to"]): True for edge in edges}
