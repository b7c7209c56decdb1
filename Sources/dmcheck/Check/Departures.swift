import Checks
import Node

import struct Values.AccountGroup

/// Confirms that the accounts which a reading of a group lacks have left it. A list can end early without an error, so
/// an account has left somebody's followers or follows only if its ties with that owner agree.
struct Departures: Sendable {
    private let group: AccountGroup.Kind
    /// The owner's position among the senders. The check then reads these ties anyway.
    private let sender: Int?
    /// For another owner: the missing accounts that are members by their ties, or whose ties could not be read.
    private var unconfirmed: Set<AccountID> = []

    /// - Parameter missing: the accounts on Bluesky that the reading lacks.
    init(from group: AccountGroup, missing: [AccountID], senders: Senders?, asking platform: CheckSenders) async throws
    {
        let kind: AccountGroup.Kind = group.kind
        self.group = kind
        sender = senders?.position(ofOwnerOf: kind, on: group.platform)
        guard sender == nil, group.platform == .bluesky, let owner = kind.ownerOfFollows, !missing.isEmpty else {
            return
        }
        var unconfirmed: Set<AccountID> = Set(missing)
        try await platform.readTies(of: missing, with: owner) { account, ties in
            if !ties.isMember(of: kind, ownerAt: 0) { unconfirmed.remove(account) }
        }
        self.unconfirmed = unconfirmed
    }

    /// - Parameter ties: the account's ties with the senders.
    func confirm(_ account: AccountID?, ties: Ties?) -> Bool {
        guard let sender else { return account.map(unconfirmed.contains) != true }
        return ties?.isMember(of: group, ownerAt: sender) == false
    }
}
