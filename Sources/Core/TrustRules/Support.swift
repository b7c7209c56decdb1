import Values

/// The agreements behind a client's trust, once some of its partners are quarantined.
package struct Support: Hashable, Sendable {
    /// With roots and partners that still stand.
    package private(set) var own: Int
    /// With quarantined partners.
    package private(set) var borrowed: Int

    package init(own: Int, borrowed: Int) { (self.own, self.borrowed) = (own, borrowed) }

    /// - Parameter known: the agreements with known answers.
    package init(known: Int, partners: [ClientAgreement], quarantined: Set<ClientID>) {
        self.init(own: known, borrowed: 0)
        for partner in partners {
            if quarantined.contains(partner.client) { borrowed += partner.agreed } else { own += partner.agreed }
        }
    }

    /// Whether the client would not be trusted without the quarantined ones, and owes them half of what trust needs.
    package func isTrustBorrowed(trustAfter: Int) -> Bool { own < trustAfter && borrowed * 2 >= trustAfter }

    /// Whether mostly quarantined clients have confirmed it.
    package var isCollusion: Bool { borrowed > own }
}
