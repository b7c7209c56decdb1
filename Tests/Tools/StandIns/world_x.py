"""The random world of world.py on X: python3 world_x.py PORT SEED COUNT

The token belongs to "me", and the others are "friend" and p1 to pCOUNT. Ids have 19 digits, and no floating-point
number holds one. Nobody blocks or opts out. Tests steer it like world.py. They can also name an account by "did:plc:"
and the name that it had at first.
"""

import sys
from urllib.parse import parse_qs, urlsplit

import world

NOT_FOUND = {"title": "Not Found Error", "type": "https://api.twitter.com/2/problems/resource-not-found"}


class World(world.World):
    # Whether the owner of the token has Premium.
    is_verified = False

    def add(self, name, setting):
        account = world.Account(str(self.random.randrange(11 * 10**17, 19 * 10**17) | 1), name, setting)
        self.accounts.append(account)
        self.by_actor[account.did] = self.by_actor[name] = self.by_actor[f"did:plc:{name}"] = account
        return account

    def chance(self, share):
        for account in self.accounts:
            account.is_hidden = False
        return super().chance(share)

    def has_block(self, one, other):
        return False

    def rename(self, account, handle):
        super().rename(account, f"r{account.did[-8:]}_{self.months}" if "." in handle else handle)

    def reach(self, account, senders):
        account.is_hidden = False
        can_write, why, via, follows_you, you_follow = super().reach(account, senders)
        why = "closed" if why == "notFollowing" else "followsYou" if via and follows_you == "yes" else why
        return can_write, why, via, follows_you, you_follow

    def user(self, account):
        can_write, _, _, follows_you, you_follow = self.reach(account, [self.me])
        ties = {"followed_by": follows_you, "following": you_follow}
        return {
            "id": account.did,
            "username": account.handle,
            "name": f"Zoë {account.handle}" if int(account.did) % 4 == 1 else f"李 {account.handle}",
            "receives_your_dm": can_write == "yes",
            "connection_status": [tie for tie, word in ties.items() if word == "yes"],
            "public_metrics": {"followers_count": len(self.shown(self.followers(account), account))},
        }

    def answer_as_x(self, path, query):
        if path == "users/me":
            return {"data": {"id": self.me.did, "username": self.me.handle, "verified": self.is_verified}}
        if path.endswith("/followers"):
            owner = self.by_actor[path.split("/")[1]]
            followers = self.shown(self.followers(owner), owner)
            start = int(query.get("pagination_token", ["0"])[0])
            end = start + int(query["max_results"][0])
            more = {"next_token": str(end)} if end < len(followers) else {}
            page = [self.user(one) for one in followers[start:end]]
            return {"data": page, "meta": {"result_count": len(page), **more}}
        parameter = "ids" if "ids" in query else "usernames"
        answer = {}
        for key in query[parameter][0].split(","):
            account = self.by_actor.get(key.lower())
            if account and account.status == "active":
                answer.setdefault("data", []).append(self.user(account))
            else:
                answer.setdefault("errors", []).append({"value": key, "parameter": parameter, **NOT_FOUND})
        return answer


class Server(world.Server):
    def serve(self, address):
        url = urlsplit(address)
        if not url.path.startswith("/2/"):
            return super().serve(address)
        self.log.append(address)
        return 200, self.world.answer_as_x(url.path.removeprefix("/2/"), parse_qs(url.query))


if __name__ == "__main__":
    Server(int(sys.argv[1]), World(int(sys.argv[2]), int(sys.argv[3]))).serve_forever()
