"""An operator sees who holds which lease, and which of them are late."""

import json
import re

from campaign import BLUESKY, SECRET, X, Campaign
from nodes import wait_until


class LiveLeases(Campaign):
    def setUp(self):
        """One volunteer has let a lease on X pass its deadline. Another has just taken two on Bluesky."""
        super().setUp()
        self.start()
        self.node.call("PUT", f"/v1/services/{X}", {"leaseSeconds": 1, "graceSeconds": 3600})
        self.node.call("PUT", f"/v1/services/{BLUESKY}", {"bucketSize": 5})
        self.add("late", 7, X)
        self.add("guests", 30)
        self.silent, self.busy = self.volunteer(1), self.volunteer(2)
        self.late = self.take(self.silent, X)
        self.fresh = [self.take(self.busy, BLUESKY) for _ in range(2)]
        self.operator = (self.node.data / "operator.token").read_text().strip()
        wait_until(lambda: self.node.items("/v1/live-leases")[0]["state"] == "dead", "the deadline has passed")

    def take(self, volunteer, service):
        return volunteer.call("POST", "/v1/leases", {"service": service, "waitSeconds": 30})[1]["leases"][0]

    def get(self, path, token):
        answer, content = self.node.exchange("GET", path, None, {"Authorization": f"Bearer {token}"} if token else {})
        return answer.status, content.decode()

    def section(self, path, name, token):
        """The text from the element with this id to the end of its section."""
        found = re.search(rf'id="{name}"[^>]*>(.*?)</section>', self.get(path, token)[1], re.S)
        return found and " ".join(re.sub("<[^>]*>", " ", found[1]).split())

    def test_the_api_lists_filters_and_counts(self):
        def shown(lease, holder, **more):
            return {key: lease[key] for key in ("service", "grantedAt", "deadline", "remaining")} | {"client": holder.id, "shard": "1"} | more

        late = [shown(self.late, self.silent, state="dead", slow=True)]
        fresh = [shown(lease, self.busy, state="open", slow=False) for lease in self.fresh]
        cases = {"": late + fresh, "slow=true": late, "slow=false": fresh, f"service={X}": late, f"client={self.busy.id}": fresh,
                 f"client={self.busy.id}&slow=true": [], "client=5": []}
        for query, expected in cases.items():
            self.assertEqual(self.node.items(f"/v1/live-leases?{query}"), expected, query)
        first = self.node.call("GET", "/v1/live-leases?limit=1")
        self.assertEqual(first["items"], late)
        self.assertEqual(self.node.call("GET", f"/v1/live-leases?cursor={first['nextCursor']}"), {"items": fresh, "nextCursor": None})
        stats = self.node.call("GET", "/v1/stats")
        self.assertEqual((stats["leasesLive"], stats["leasesSlow"]), (3, 1))

        for query, status in {"client=ann": 400, "slow=maybe": 400, "cursor=AAAA": 400, "service=nothing": 404}.items():
            self.assertEqual(self.get(f"/v1/live-leases?{query}", self.operator)[0], status, query)
        self.assertEqual(self.get("/v1/live-leases", None)[0], 401)
        self.assertEqual(self.get("/v1/live-leases", f"{self.busy.id}.{SECRET}")[0], 403)

    def test_the_commands_and_the_pages_show_them(self):
        table = "CLIENT SERVICE SHARD GRANTED DEADLINE STATE REMAINING "
        table += f"{self.silent.id} {X} 1 {self.late['grantedAt']} {self.late['deadline']} dead,slow 7"
        self.assertEqual(self.said("lease", "list", "--slow"), table)
        self.assertEqual(self.said("client", "show", self.silent.id)[-len(table):], table)
        self.assertEqual(len(json.loads(self.said("lease", "list", "--client", self.busy.id, "--json"))["items"]), 2)
        self.assertIn("leases 3, 1 of them slow", self.said("stats"))

        own = self.section(f"/dashboard/clients/{self.silent.id}", "leases", self.operator)
        self.assertRegex(own, r"slow, dead .* 7 " + self.late["deadline"][:19].replace("T", " "))
        self.assertNotIn("open", own)
        self.assertRegex(self.section("/dashboard/cluster", "leases", self.operator), "helper1 slow, dead .* helper2 open .* helper2 open")
        for token in (self.operator, None):
            self.assertIn("shard 1 1 slow 17 leased, 20 waiting", self.section("/dashboard/cluster", "work", token))
        self.assertNotRegex(self.get("/dashboard/cluster", None)[1], f"helper|guests|late_|{self.silent.id}|{self.busy.id}")
