/// An account's name, with its id if that is known.
package struct NamedAccount: Hashable, Sendable {
    package var screenName: ScreenName
    package var accountID: AccountID?

    package init(screenName: ScreenName, accountID: AccountID? = nil) {
        self.screenName = screenName
        self.accountID = accountID
    }
}
