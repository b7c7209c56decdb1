import Coding

/// What an organiser asks about accounts. It is the same on every platform, and each platform has a service for it.
package enum Question: String, Hashable, Sendable, CaseIterable, CodedByProxy {
    /// Whether the account accepts direct messages.
    case dm
    /// The accounts that it follows.
    case followings
    /// The accounts that follow it.
    case followers

    /// The name of the built-in service that answers the question on a platform.
    package func service(on platform: Platform) -> ServiceName {
        Self.services[Platform.allCases.firstIndex(of: platform) ?? 0][number]
    }

    /// By platform and question. They are needed several times for each row of a dataset.
    private static let services: [[ServiceName]] = Platform.allCases.map { platform in
        allCases.map {
            ServiceName(
                stored: ($0 == .dm ? ServiceName.dmcheck.text : $0.rawValue) + platform.definition.serviceSuffix)
        }
    }

    /// Its place among the cases, which is stored.
    package var number: Int {
        switch self {
        case .dm: 0
        case .followings: 1
        case .followers: 2
        }
    }

    /// The question of a built-in service.
    package init?(answeredBy service: Service) {
        guard let question = Self.allCases.first(where: { $0.isAnswered(by: service) }) else { return nil }
        self = question
    }

    package var schema: Service.Schema { self == .dm ? .verdict : .users }

    /// Whether a service is the built-in one. An operator may have given its name to another kind of service before.
    package func isAnswered(by service: Service) -> Bool {
        service.name == self.service(on: service.platform) && service.schema == schema
    }

    /// The questions of a text such as `dm,followings`, each once and in their usual order; `nil` if one is unknown.
    package static func list(_ text: String) -> [Question]? {
        let words: [Question?] = text.split(separator: ",", omittingEmptySubsequences: false).map {
            Question(rawValue: $0.filter { $0 != " " })
        }
        return words.contains(nil) ? nil : allCases.filter(words.contains)
    }
}

/// `out`: the names in a user's lists. `in`: the lists that name the user.
package enum RelationDirection: String, Hashable, Sendable, CaseIterable { case out, `in` }

extension ServiceName {
    /// Whether it names the service of a ``Question`` on some platform.
    package var isBuiltIn: Bool {
        Question.allCases.contains { question in Platform.allCases.contains { question.service(on: $0) == self } }
    }
}
