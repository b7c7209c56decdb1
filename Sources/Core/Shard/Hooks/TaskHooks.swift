import ShardMessages
import Values

/// What ``TaskStore`` and ``BucketStore`` tell datasets, lists, aliases and trust, and what they ask them.
///
/// Unlike the other hooks this is no ``ShardPart``, because the stores own it.
final class TaskHooks {
    private let datasets: Datasets
    private let graph: Graph
    private let identities: Identities
    private let trust: TrustStore

    init(datasets: Datasets, graph: Graph, identities: Identities, trust: TrustStore) {
        self.datasets = datasets
        self.graph = graph
        self.identities = identities
        self.trust = trust
    }

    // MARK: A task changes

    func queueGetsFirstTask(of service: ServiceName) throws { try graph.noteFirstTask(of: service) }

    func taskAdded(for uid: Int64) { datasets.noteChange(ofUser: uid) }

    func taskFailed(_ key: TaskKey) { datasets.noteChange(ofTask: key) }

    /// A ready bucket has lost its last waiting task.
    func bucketEmptied(_ first: TaskKey) throws { try trust.confirmations.bucketClosed(first) }

    // MARK: A bucket's users are read

    var mayHaveRenamedUsers: Bool { identities.isInUse }

    /// The user behind a negative uid. It is a known answer, and has no row among the users.
    func userOutsideTable(_ uid: Int64) throws -> UserReference? { try trust.known.find(uid: uid)?.answer.user }
}
