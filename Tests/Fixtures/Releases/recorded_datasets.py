"""For `record`: the datasets of each release. A function that fills a node returns the paths that show what it has stored."""

import sys
import urllib.parse
from typing import Any

from recorded_node import SCHEDULE, SECRET, YEAR, Node, has_contacts, until


def answer_all(node, result):
    """The vouched volunteer reports result(service, user) for everything that waits on Bluesky."""
    for service in ("dmcheck-bluesky", "followings-bluesky"):
        while leases := node.call("POST", "/v1/leases", {"service": service, "waitSeconds": 2}, f"5.{SECRET}")["leases"]:
            results = [result(service, user) for user in leases[0]["users"]]
            answer = node.call("POST", f"/v1/leases/{leases[0]['id']}/results", {"results": results}, f"5.{SECRET}")
            if answer["rejected"]:
                sys.exit(f"record: {answer}")


def fill_datasets(node):
    """Two datasets that share an account as twins, a vouched volunteer, and a result that waits for its confirmation."""
    did = {name: "did:plc:" + name[0] * 24 for name in ("flo", "gil", "hal")}
    world = {"flo": ("flo.example.org", "non_dm", ["gil", "hal"]), "gil": ("gil.example.org", "dm", ["flo"])}

    def result(service, user):
        name = next(name for name in world if user["screenName"].startswith(name) or user.get("accountID") == did[name])
        handle, verdict, follows = world[name]
        row = {"screenName": user["screenName"], "accountID": did[name], "currentName": handle}
        related = [{"screenName": f"{other}.example.org", "accountID": did[other]} for other in follows]
        return {**row, "verdict": verdict} if service == "dmcheck-bluesky" else {**row, "related": related}

    node.register(5, byID=True)
    node.call("POST", "/v1/clients/5/vouch", {})
    files = {"names": "handle,team\nflo.example.org,red\ngil.example.org,blue\nN/A,none\n", "ids": f"did\n{did['flo']}\n"}
    for name, file in files.items():
        node.call("PUT", f"/v1/datasets/{name}?ask=dm,followings&title=By+{name}", file.encode(), kind="text/csv")
    answer_all(node, result)
    world["flo"] = ("flo.example.net", "dm", ["gil"])
    node.call("POST", "/v1/datasets/names/rechecks", {})
    answer_all(node, result)
    node.call("PUT", "/v1/services/sampled", {"trust": "sampled"})
    node.check(4, "sampled", "ivy", verdict="dm")
    return ["datasets/names", "datasets/names/rows", "datasets/ids", "datasets/ids/rows", "users/flo.example.net",
            "users/flo.example.net/relations?direction=out", "clients/5", "users/ivy"]


def fill_job(node):
    """A dataset with its own limits, a schedule, details, a skipped list and one change; and a quarantine with its cause."""
    verdicts = {"jo": "non_dm", "kit": "dm"}

    def result(service, user):
        name = user["screenName"].partition(".")[0]
        row = {"screenName": user["screenName"], "accountID": "did:plc:" + name[0] * 24, "currentName": f"{name}.example.org"}
        row["profile"] = {"displayName": name.title() + " Müller", "bio": "two\nlines", "followersCount": 7, "followingsCount": 3,
                          "postsCount": 11, "createdAt": "2023-04-05T06:07:08Z"}
        if service == "dmcheck-bluesky":
            return {**row, "verdict": verdicts[name]}
        if name == "kit":
            return {**row, "outcome": "skipped", "listSize": 900}
        return {**row, "related": [{"screenName": "kit.example.org", "accountID": "did:plc:" + "k" * 24}], "listSize": 3, "hidden": 1}

    file = b"handle\njo.example.org\nkit.example.org\n"
    node.call("PUT", f"/v1/datasets/job?details=true&maxAgeSeconds={YEAR}", file, kind="text/csv")
    node.call("PATCH", "/v1/datasets/job", {"ask": "followings", "maxConnections": 500, "everySeconds": SCHEDULE})
    answer_all(node, result)
    verdicts["jo"] = "dm"
    node.call("POST", "/v1/datasets/job/rechecks", {})
    answer_all(node, result)
    node.call("POST", "/v1/clients/2/quarantine", {"reason": "a wrong verdict"})
    return ["datasets/job", "datasets/job/rows", "datasets/job/changes?format=ndjson"]


def answer_private_leases(node, result):
    """The vouched volunteer reports result(lease) for all work on senders, ties and groups."""
    path = "/v1/private-leases" + "?allGroups=true" * has_contacts
    while lease := node.call("POST", path, {}, f"5.{SECRET}").get("lease"):
        node.call("POST", f"/v1/private-leases/{lease['id']}/results", result(lease), f"5.{SECRET}")


def fill_followers(node):
    """A dataset with two senders, a source and notes, in its second month: one member has left, and one has joined."""
    names = ("lea", "max", "nia", "oli", "pat", "quin", "sam", "tom")
    did = {name: "did:plc:" + name[0] * 24 for name in names}
    # For each account: the positions of the senders that it follows. "pat" has blocked the first sender.
    follows = {"lea": [0], "max": [0, 1], "nia": [0], "oli": [], "pat": [], "quin": [0]}
    members = ["lea", "max", "nia"]

    def name_of(text):
        return next(name for name in names if text == did[name] or text.startswith(name + "."))

    def account(name):
        return {"accountID": did[name], "currentName": f"{name}.example.org"}

    def verdict(_, user):
        name = name_of(user.get("accountID") or user["screenName"])
        setting = {"verdict": "dm"} if name in ("lea", "pat") else {"verdict": "non_dm", "flags": ["followingOnly"]}
        return {"screenName": user["screenName"], **account(name), **setting}

    def ties(name):
        return {"accountID": did[name], "follows": follows[name], "followedBy": [1] * (name == "lea"), "blocked": [0] * (name == "pat")}

    def private(lease):
        if lease["kind"] == "senders":
            return {"senders": [{"state": "active", **account(name_of(sender))} for sender in lease["senders"]]}
        if lease["kind"] == "ties":
            return {"ties": [ties(name_of(text)) for text in lease["accounts"]]}
        source = {"source": f"https://bsky.app/profile/{did['sam']}/followers"}
        return source if lease["kind"] == "source" else {**source, "members": [account(name) for name in members], "ending": "whole"}

    def finished():
        answer_private_leases(node, private)
        answer_all(node, verdict)
        dataset = node.call("GET", "/v1/datasets/followers")
        return dataset["waiting"] == 0 and not dataset.get("waitingFor")

    rows = [f"{name}.example.org,{did[name]},{name.title()}" for name in members] + ["oli.example.org,,typed", "pat.example.org,,typed"]
    query = f"from=sam.example.org,tom.example.org&source=https://bsky.app/profile/sam.example.org/followers&maxAgeSeconds={YEAR}"
    node.call("PUT", f"/v1/datasets/followers?{query}", "\n".join(["handle,did,who", *rows, ""]).encode(), kind="text/csv")
    until(finished)
    node.call("PUT", f"/v1/datasets/followers/notes/{did['lea']}", {"contacted": True, "note": "=1+1, \"später\"\nagain"})
    node.call("PUT", f"/v1/datasets/followers/notes/{did['nia']}", {"note": "not yet"})
    members[2], follows["nia"] = "quin", []
    node.call("POST", "/v1/datasets/followers/rechecks", {})
    until(finished)
    # A second dataset has one id under two names. It keeps its note when it is replaced by a longer file.
    file = f"handle,did\nlea.example.org,{did['lea']}\nlea.example.net,{did['lea']}\n"
    node.call("PUT", f"/v1/datasets/replaced?maxAgeSeconds={YEAR}", file.encode(), kind="text/csv")
    node.call("PUT", f"/v1/datasets/replaced/notes/{did['lea']}", {"note": "kept"})
    node.call("PUT", "/v1/datasets/replaced?replace=true", f"{file}max.example.org,\n".encode(), kind="text/csv")
    answer_all(node, verdict)
    return ["datasets/followers", "datasets/followers/rows", "datasets/followers/rows?only=canWrite",
            "datasets/followers/changes?format=ndjson", "datasets/replaced", "datasets/replaced/rows"]


def did_of(name: str) -> str:
    return "did:plc:" + name[0] * 24


def account_of(name: str) -> dict[str, str]:
    return {"accountID": did_of(name), "currentName": f"{name}.example.org"}


def open_account(_: str, user: dict[str, str]) -> dict[str, str]:
    """Everybody accepts messages, but nobody has the name "ewa"."""
    name = user["screenName"].partition(".")[0]
    found = {"verdict": "nonexistent"} if name == "ewa" else {"verdict": "dm", **account_of(name)}
    return {"screenName": user["screenName"], **found}


def upload(node: Node, name: str, lines: list[str], token: str | None = None, **query: str) -> None:
    text = urllib.parse.urlencode({"maxAgeSeconds": YEAR, **query}, quote_via=urllib.parse.quote)
    node.call("PUT", f"/v1/datasets/{name}?{text}", "\n".join([*lines, ""]).encode(), token, "text/csv")


def fill_contacts(node: Node) -> list[str]:
    """Ticks of two operators in two datasets that share accounts, revised notes, marks, and contacts from both kinds of file."""
    anna: str = node.call("POST", "/v1/operators", {"name": "anna"})["token"]

    def note(dataset: str, name: str, change: dict[str, Any], token: str | None = None) -> None:
        node.call("PUT", f"/v1/datasets/{dataset}/notes/{did_of(name)}", change, token)

    def cells(name: str) -> str:
        return f"{name}.example.org,{did_of(name)}"

    # The row of "ewa" never gets an id, so its contact stays beside it.
    upload(node, "spring", [
        "handle,accountID,currentName,verdict,checkedAt,flags,contactedAt,note",
        f"{cells('uma')},,dm,,,2026-03-04T05:06:07Z,pitched", f"{cells('vic')},,dm,,doNotContact,,",
        f"{cells('wes')},,dm,,,,", "ewa.example.org,,,,,doNotContact,2026-03-05T00:00:00Z,no id"], anna)
    upload(node, "autumn", ["handle,did,sent", f"{cells('uma')},", f"{cells('vic')},no", f"{cells('wes')},2026-09-08",
                            f"{cells('xan')},"], contactedColumn="sent")
    upload(node, "dropped", ["handle,did", cells("yan")])
    answer_all(node, open_account)
    note("autumn", "uma", {"contacted": True, "note": "first", "revision": 0})
    note("autumn", "uma", {"note": "zweite Grüße", "revision": 1}, anna)
    # An emptied note keeps its revision, and a mark is taken back.
    note("autumn", "xan", {"note": "a mistake", "doNotContact": True})
    note("autumn", "xan", {"note": ""})
    node.call("DELETE", f"/v1/do-not-contact/{did_of('xan')}")
    # This mark outlives its dataset.
    note("dropped", "yan", {"doNotContact": True})
    node.call("DELETE", "/v1/datasets/dropped")
    return ["datasets/spring", "datasets/spring/rows", "datasets/autumn", "datasets/autumn/rows",
            "datasets/autumn/rows?notContacted=true", f"datasets/spring/notes/{did_of('uma')}",
            *(f"datasets/autumn/notes/{did_of(name)}" for name in ("uma", "vic", "wes", "xan")), f"contacts/{did_of('uma')}",
            f"contacts/{did_of('yan')}", "do-not-contact", "export?what=do-not-contact&format=ndjson"]


def fill_groups(node: Node) -> list[str]:
    """Two datasets in their second month. "field" has a sender, a list and a post's likes, and then gets a corrected file.
    "echo" has the post's reposts and a pack, which is cut short."""
    owner = f"https://bsky.app/profile/{did_of('zoe')}"
    energy, likes, reposts = f"{owner}/lists/energy", f"{owner}/post/news/liked-by", f"{owner}/post/news/reposted-by"
    pack = f"https://bsky.app/starter-pack/{did_of('zoe')}/climate"
    titles = {energy: "Energy", likes: "likes of zoe.example.org/news", reposts: "reposts of zoe.example.org/news", pack: "Climate"}
    members = {energy: ["bea", "dov"], likes: ["dov", "vic", "bea"], reposts: ["dov"], pack: []}

    def private(lease: dict[str, Any]) -> dict[str, Any]:
        if lease["kind"] == "senders":
            return {"senders": [{"state": "active", **account_of("zoe")}]}
        if lease["kind"] == "ties":
            return {"ties": [{"accountID": did, "follows": [0], "followedBy": [], "blocked": []} for did in lease["accounts"]]}
        groups = [{"source": source, "title": titles[source]} for source in lease["sources"]]
        if lease["kind"] == "source":
            return {"groups": groups}
        for position, group in enumerate(groups):
            page = {"group": position, "members": [account_of(name) for name in members[group["source"]]]}
            node.call("POST", f"/v1/private-leases/{lease['id']}/results", page, f"5.{SECRET}")
            group.update({"ending": "cutShort", "fault": "gave 0 of 1"} if group["source"] == pack else {"ending": "whole"})
        return {"groups": groups, "optedOut": 2}

    def finished() -> bool:
        answer_private_leases(node, private)
        answer_all(node, open_account)
        return all(node.call("GET", f"/v1/datasets/{name}")["waiting"] == 0 for name in ("field", "echo"))

    def file(groups: dict[str, list[str]]) -> list[str]:
        """Only in an answer table is the column groups dmcheck's."""
        cells = {name: "; ".join(titles[source] for source in sources) for name, sources in groups.items()}
        return ["account,groups,accountID,currentName,verdict,checkedAt,flags",
                *(f"{name}.example.org,{cell},{did_of(name)},,,," for name, cell in cells.items())]

    field = {"bea": [energy], "cal": [energy, likes], "vic": [likes]}
    upload(node, "field", file(field), source=f"{energy} {likes}", sourceTitles=f"{titles[energy]}; {titles[likes]}", optedOut="1",
           **{"from": "zoe.example.org"})
    upload(node, "echo", file({"bea": [reposts], "cal": [pack]}), source=f"{reposts} {pack}")
    until(finished)
    for name in ("field", "echo"):
        node.call("POST", f"/v1/datasets/{name}/rechecks", {})
    until(finished)
    upload(node, "field", file({**field, "dov": []}), replace="true")
    until(finished)
    return [f"datasets/{name}{part}" for name in ("field", "echo") for part in ("", "/rows", "/changes?format=ndjson")]


def fill_cut_reading(node: Node) -> list[str]:
    """A sender's followers, whose second reading is cut short. It lacks "rex", who still follows, and "eli", who does not."""
    source = f"https://bsky.app/profile/{did_of('sam')}/followers"
    following = ["ira", "rex", "eli"]
    reading = {"members": [account_of(name) for name in following], "ending": "whole"}

    def private(lease: dict[str, Any]) -> dict[str, Any]:
        if lease["kind"] == "senders":
            return {"senders": [{"state": "active", **account_of("sam")}]}
        if lease["kind"] == "ties":
            return {"ties": [{"accountID": did, "follows": [0] * (did in map(did_of, following)), "followedBy": [], "blocked": []}
                             for did in lease["accounts"]]}
        return {"source": source} if lease["kind"] == "source" else {"source": source, **reading}

    def finished() -> bool:
        answer_private_leases(node, private)
        answer_all(node, open_account)
        dataset = node.call("GET", "/v1/datasets/cut")
        is_read = not dataset.get("waitingFor") if "eli" in following else dataset["members"]["left"] == 1
        return dataset["waiting"] == 0 and is_read

    rows = [f"{name}.example.org,{did_of(name)}" for name in following]
    upload(node, "cut", ["handle,did", *rows], source=source, **{"from": "sam.example.org"})
    until(finished)
    following.remove("eli")
    reading.update(members=[account_of("ira")], ending="cutShort", fault="gave 1 of 2")
    node.call("POST", "/v1/datasets/cut/rechecks", {})
    until(finished)
    return ["datasets/cut", "datasets/cut/rows", "datasets/cut/changes?format=ndjson"]
