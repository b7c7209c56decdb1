import CheckClient

import enum Values.Platform
import enum Values.Question

/// Says what `users recheck` has queued. Without `--ask` that is the question `dm`, even for an account of which only the
/// follows were read.
struct RecheckWording {
    /// Each name takes a request, so only the first ones are examined.
    private static let examinedNames: Int = 20

    private let subject: String
    private let isByName: Bool
    private let hasUnexaminedNames: Bool
    /// The examined names that were never checked for direct messages, and whether any of them is on X.
    private var firstChecks: [String] = []
    private var costsMoney: Bool = false
    /// The lists that were asked for about the examined names.
    private var lists: Set<Question> = []

    /// Call it before the recheck, which hides that a check is the first.
    init(names: [String], ask: String?, service: String?, cluster: ClusterOptions) async throws {
        subject = service.map { "the service \($0)" } ?? ask.map { "--ask \($0)" } ?? "direct messages (--ask dm)"
        isByName = !names.isEmpty
        hasUnexaminedNames = names.count > Self.examinedNames
        guard isByName, ask == nil, service == nil else { return }

        let users: [UserRecord] = try await cluster.connected { client in
            var users: [UserRecord] = []
            for name in names.prefix(Self.examinedNames) {
                do {
                    users.append(try await client.send(.user(name, partial: true)))
                } catch ClientError.refused(let problem) where problem.kind == .notFound {
                    // The recheck names the unknown users itself.
                }
            }
            return users
        }
        for user in users { examine(user) }
    }

    private mutating func examine(_ user: UserRecord) {
        for platform in Platform.allCases {
            let asked: [Question] = Question.allCases.filter { question in
                user.tasks.contains { $0.service == question.service(on: platform).text }
            }
            lists.formUnion(asked.filter { $0 != .dm })
            guard !asked.isEmpty, !asked.contains(.dm) else { continue }
            firstChecks.append(user.screenName)
            if platform.definition.terms.centsPerUser > 0 { costsMoney = true }
        }
    }

    func fact(queued count: Int) -> (String, String) {
        guard isByName else { return ("queued again", "\(count)") }
        return ("queued", "\(Wording.count(count, "check")) for \(subject)")
    }

    var notes: [String] {
        var notes: [String] = []
        if !firstChecks.isEmpty {
            notes.append(
                "this is the first check of direct messages for \(firstChecks.joined(separator: ", "))"
                    + (hasUnexaminedNames ? ", and maybe for names after the first \(Self.examinedNames)" : "")
                    + (costsMoney ? "; X charges for it" : ""))
        }
        if !lists.isEmpty {
            let questions: String = Question.allCases.filter(lists.contains).map(\.rawValue).joined(separator: ",")
            notes.append("no follows are read again; for that, repeat the command with --ask \(questions)")
        }
        return notes
    }
}
