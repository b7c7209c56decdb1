import API
import ShardMessages
import Values

/// Why results are not confirmed, and the ``ConfirmationStep`` that ends their wait.
extension WaitingReasons {
    /// No more of the parties to a dispute are named.
    private static let partiesShown: Int = 3

    /// The end of a sentence, such as "the volunteers 1 and 2 disagree".
    func dispute(in services: [ServiceName]) -> String {
        let parties: [ClientID] = services.lazy.map(totals.parties).first { $0.count > 1 } ?? []
        guard !parties.isEmpty else { return "two disagree" }
        let others: [String] = parties.count > Self.partiesShown ? ["others"] : []
        return
            "the volunteers \((parties.prefix(Self.partiesShown).map(\.description) + others).joinedWithAnd) disagree"
    }

    /// What the operator can do; `nil` while a vouched client is about to confirm the results.
    ///
    /// - Parameter accounts: those that wait, for the limit of a command that costs money.
    func howToConfirm(in service: Values.Service, accounts: Int) -> String? {
        guard service.settings.trust == .sampled else { return "Hand out the link of \"dmcheck invite create\"." }
        let work: String = "run \(Self.workCommand(for: service, accounts: accounts)) as the operator"
        let step: String
        switch ConfirmationStep(for: service.name, by: totals) {
        case .wait: return obstacleOfNodes(in: service)
        case .vouch(let share):
            step =
                "\(share.users) of them \(share.users == 1 ? "is" : "are") from the client \(share.client). If you trust that volunteer, "
                + "run \"dmcheck client vouch \(share.client)\": its results then count, without another look-up. "
                + "Otherwise \(work), or invite more volunteers\(service.settings.distinctNetworks ? " from other networks" : "")."
        case .lookUp:
            step = "To decide them yourself, \(work). Or hand out the link of \"dmcheck invite create\"."
        }
        return [obstacleOfNodes(in: service), step, sharedNetwork(in: service)].compactMap(\.self).joined(
            separator: " ")
    }

    /// Why no node confirms a service that nodes would confirm.
    func obstacleOfNodes(in service: Values.Service) -> String? {
        guard service.platform == .bluesky, service.isConfirmedByNodes else { return nil }
        if let blueskyWarning { return "The node \(blueskyWarning)." }
        let figures: ConfirmationFigures = totals.confirmations
        let haveAllStopped: Bool = !figures.nodes.isEmpty && !figures.attended.contains(service.name)
        return haveAllStopped
            ? "No node confirms results at the moment: see \"dmcheck node list\" and \"dmcheck client list\"." : nil
    }

    /// Several volunteers whose results wait would confirm each other, unless they are in one network.
    private func sharedNetwork(in service: Values.Service) -> String? {
        let areSeveral: Bool = totals.unconfirmed.count { $0.service == service.name } > 1
        guard service.settings.distinctNetworks, areSeveral || proxyWarning != nil else { return nil }
        return
            "Volunteers in one network do not confirm each other\(proxyWarning.map { ", and \($0)" } ?? " (distinctNetworks)")."
    }
}
