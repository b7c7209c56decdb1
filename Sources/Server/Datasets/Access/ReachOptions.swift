import AnswerRules
import ShardMessages
import Tables
import Values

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
    /// Reads addresses that are separated by spaces.
    ///
    /// - Parameter titles: one for each address, written as in the column `groups`.
    package init(links: String, titles: String? = nil) throws(InvalidReachOption) {
        guard links != InvalidReachOption.none else {
            self.init(kinds: [])
            return
        }
        let groups: GroupList
        do { groups = try GroupList(links) } catch {
            throw InvalidReachOption(description: "takes none, or addresses of groups on Bluesky: \(error)")
        }
        guard groups.platform == .bluesky else {
            throw InvalidReachOption(description: "cannot be a group on X, because each reading costs money")
        }
        let given: [String]? = titles.map(GroupTitles.titles)
        guard given?.count ?? groups.all.count == groups.all.count else {
            throw InvalidReachOption(
                description: "has \(groups.all.count) different addresses, and sourceTitles needs as many titles")
        }
        self.init(kinds: groups.kinds, titles: given ?? [])
    }
}
