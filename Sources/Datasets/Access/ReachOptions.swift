import ShardMessages
import Tables

/// A value of `from` or `source` that cannot be used. The commands and the routes both read these options here.
package struct InvalidReachOption: Error, CustomStringConvertible {
    /// The rest of an error message that begins with the option's name.
    package let description: String

    /// The word that removes the senders or the group.
    package static let none: String = "none"
}

extension Senders {
    /// Reads accounts that are separated by commas, each in any form that a cell may have.
    ///
    /// - Parameter isForDataset: if set, senders on X are refused, because they need a token that a cluster does not
    ///   have.
    package init(list: String, isForDataset: Bool) throws(InvalidReachOption) {
        var senders: [Sender] = []
        for text in list == InvalidReachOption.none ? [] : list.split(separator: ",", omittingEmptySubsequences: false)
        {
            guard let account = AccountCell.account(in: String(text)) else {
                throw InvalidReachOption(
                    description:
                        "takes accounts, with commas between them; \(TableError.quoted(String(text))) is not an account"
                )
            }
            guard account.platform == .bluesky || !isForDataset else {
                throw InvalidReachOption(
                    description: "of a dataset takes only accounts on Bluesky, such as you.bsky.social; \(account) is "
                        + "a name on X. For X, use dmcheck check")
            }
            senders.append(Sender(account))
        }
        self.init(senders)
        guard all.count <= CommonLimits.senders else {
            throw InvalidReachOption(description: "takes at most \(CommonLimits.senders) accounts")
        }
    }
}

extension DatasetGroup {
    package init(link: String) throws(InvalidReachOption) {
        let group: AccountGroup? = AccountGroup(address: link)
        guard group?.platform == .bluesky || link == InvalidReachOption.none else {
            throw InvalidReachOption(
                description: group != nil
                    ? "cannot be a group on X, because each reading costs money"
                    : "takes none, or the address of a group on Bluesky: \(BlueskyPlatform.groupForms.joined(separator: ", "))"
            )
        }
        self.init(group?.kind)
    }
}
