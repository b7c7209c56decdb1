"""Invents the accounts and the lists of follows of a crawl. Equal arguments give equal lists."""

import base64
import random
from typing import NamedTuple

SEED = 11
# One account is imported for so many follows.
FOLLOWS_PER_IMPORTED = 5
# The lengths of the lists have a log-normal distribution. With these numbers, the average is about 250.
LENGTH_MU, LENGTH_SIGMA, LONGEST_LIST = 5.15, 1, 1000
# The popularity of an account is in proportion to 1 / (rank + offset). The offset keeps the first ones out of most lists.
ZIPF_OFFSET = 100


class Account(NamedTuple):
    handle: str
    did: str


class Workload(NamedTuple):
    # All accounts that exist at the end, and those that exist before the crawl.
    accounts: list[Account]
    imported: list[Account]
    # A list has no owner yet, because the system decides which accounts it leases.
    lists: list[list[Account]]

    @property
    def follows(self) -> int:
        return sum(map(len, self.lists))


def make_workload(follows: int, new_share: float) -> Workload:
    """`new_share` of the follows name an account for the first time. The others name one of the accounts so far."""
    chance = random.Random(SEED)
    imported = follows // FOLLOWS_PER_IMPORTED
    known, lists = imported, []
    while follows > 0:
        # A list has no account twice, so it must be much shorter than the number of accounts.
        length = min(1 + int(chance.lognormvariate(LENGTH_MU, LENGTH_SIGMA)), LONGEST_LIST, imported // 2, follows)
        ranks: list[int] = []
        for _ in range(length):
            if chance.random() < new_share:
                ranks.append(known)
                known += 1
            else:
                ranks.append(draw_rank(chance, known, taken=ranks))
        lists.append(ranks)
        follows -= length

    accounts = [invent_account(chance, rank) for rank in range(known)]
    return Workload(accounts, accounts[:imported], [[accounts[rank] for rank in ranks] for ranks in lists])


def draw_rank(chance: random.Random, count: int, taken: list[int]) -> int:
    """Chooses one of `count` accounts by Zipf's law."""
    while True:
        rank = int(ZIPF_OFFSET * (count / ZIPF_OFFSET + 1) ** chance.random()) - ZIPF_OFFSET
        if rank not in taken:
            return rank


def invent_account(chance: random.Random, rank: int) -> Account:
    """The rank makes the handle unique. Nine handles in ten end in .bsky.social."""
    letters = "".join(chance.choices("etaoinshrdlucmfwypvbgk", k=chance.randint(3, 9)))
    domain = "bsky.social" if rank % 10 else "example.org"
    return Account(f"{letters}{rank}.{domain}", "did:plc:" + base64.b32encode(chance.randbytes(15)).decode().lower())
