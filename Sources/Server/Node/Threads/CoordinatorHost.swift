import API
import Coding
import Consensus
import Coordinator
import Datasets
import HTTPServer
import HashRing
import Logging
import NIOCore
import NIOPosix
import Routes
import ShardMessages
import ShardStore
import Synchronization
import Values

/// Owns the coordinator, feeds it inputs and executes its effects.
///
/// All events arrive through one mailbox. They are handled in batches, and the effects are executed in order.
package actor CoordinatorHost: CallPerforming {
    typealias Answer = Result<AnyServed, Refusal>

    enum Message: Sendable {
        case input(Input)
        case request(RequestID, Submission, CheckedContinuation<Answer, Never>)
        case abandoned(RequestID)
    }

    /// The HTTP layer reads it on any thread.
    nonisolated let leaders = Mutex(LeaderTable())
    private nonisolated let correctedTime: Mutex<Moment?> = Mutex(nil)
    private nonisolated let loop = NodeThreads.coordinator
    /// Peers can send messages before ``start()``. They wait here until then.
    private nonisolated let mailbox = Mailbox<Message>(waitsForConsumer: true)
    private nonisolated let requests: Atomic<UInt64> = Atomic(0)
    private nonisolated let clock: any NodeClock
    private let log: LogWriter
    private let appliers: [ShardID: ShardApplier]
    private let observer: RuntimeObserver
    private let folder: DataFolder
    private let network: ClusterNetwork
    private let memory: MemoryBudget
    private var coordinator: Coordinator
    private var random: BufferedRandom
    private var waiting: [RequestID: CheckedContinuation<Answer, Never>] = [:]
    private var alarm: (deadline: Duration, cancel: @Sendable () -> Void)?
    private var handedOver: [CheckedContinuation<Void, Never>] = []
    private var isHandedOver = false
    private var drained: [CheckedContinuation<Void, Never>] = []
    private var isDrained = false

    package nonisolated var unownedExecutor: UnownedSerialExecutor { loop.executor.asUnownedSerialExecutor() }

    init(
        restored: RestoredNode, clock: any NodeClock, log: LogWriter, appliers: [ShardID: ShardApplier],
        folder: DataFolder, network: ClusterNetwork, observer: RuntimeObserver, rules: any NodeRules,
        memory: MemoryBudget, random: consuming BufferedRandom
    ) {
        self.memory = memory
        self.folder = folder
        self.network = network
        self.clock = clock
        self.log = log
        self.appliers = appliers
        self.observer = observer
        coordinator = Coordinator(restored, rules: rules, now: clock.now(), using: &random)
        self.random = random
    }

    /// Starts the coordinator and handles what has arrived so far.
    func start() {
        carryOut(coordinator.start(now: clock.now(), using: &random))
        work()
    }

    // MARK: Requests

    package nonisolated func perform(_ request: Submission) async -> Result<AnyServed, Refusal> {
        let id = RequestID(rawValue: requests.wrappingAdd(1, ordering: .relaxed).newValue)
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                deliver(.request(id, request, continuation))
                // A cancellation that arrived before the request was ignored, so repeat it.
                if Task.isCancelled { deliver(.abandoned(id)) }
            }
        } onCancel: {
            deliver(.abandoned(id))
        }
    }

    package nonisolated func error(for refusal: Refusal) -> any Error {
        guard refusal.isStoreFault, let damage = observer.damage() else { return refusal }
        return HTTPProblem(damage: damage)
    }

    /// Queues an input for the coordinator.
    nonisolated func post(_ input: Input) { deliver(.input(input)) }

    /// Whether this node leads the shard and has finished taking over from the previous leader.
    func serves(_ shard: ShardID) -> Bool { coordinator.serves(shard) }

    /// ``Coordinator/appliedEntries``, once it has handled what has arrived.
    func appliedEntries() -> UInt64? {
        work()
        return coordinator.appliedEntries
    }

    /// Transfers leadership, and returns when that is done or timed out. The node keeps serving meanwhile.
    func handOver() async {
        if isHandedOver { return }
        deliver(.input(.handOver))
        await withCheckedContinuation { handedOver.append($0) }
    }

    /// Rejects new requests and waits until the pending ones are answered.
    func drain() async {
        if isDrained { return }
        deliver(.input(.drain))
        await withCheckedContinuation { drained.append($0) }
    }

    /// This node's wall clock, or that of its peers while they outvote it.
    nonisolated var wallTime: Timestamp {
        let now: Moment = clock.now()
        guard let agreed = correctedTime.withLock({ $0 }) else { return now.wall }
        return Timestamp(milliseconds: agreed.wall.milliseconds + (now.monotonic - agreed.monotonic).milliseconds)
    }

    private nonisolated func deliver(_ message: Message) {
        if mailbox.put(message) { scheduleWork() }
    }

    private nonisolated func scheduleWork() { loop.execute { self.assumeIsolated { $0.work() } } }

    // MARK: The loop

    /// After this many batches in a row, the other users of the event loop get a turn.
    private static let batchesPerTurn = 4
    /// An event loop reads its sockets only when no task is due. So timers that are overdue wait this much longer.
    private static let pauseForSockets: TimeAmount = .microseconds(100)

    private func work() {
        defer { arm() }
        for _ in 0..<Self.batchesPerTurn {
            let messages = mailbox.takeAll()
            if messages.isEmpty { return }
            observer.burst(messages.count)
            var inputs: [Input] = []
            inputs.reserveCapacity(messages.count)
            for message in messages {
                switch message {
                case .input(let input): inputs.append(input)
                case .request(let id, let request, let continuation):
                    waiting[id] = continuation
                    inputs.append(.request(id, request))
                case .abandoned(let id): inputs.append(.abandoned(id))
                }
            }
            carryOut(coordinator.handle(inputs, now: clock.now(), using: &random))
            if let deadline = coordinator.nextDeadline, deadline <= clock.now().monotonic {
                loop.scheduleTask(in: Self.pauseForSockets) { self.assumeIsolated { $0.work() } }
                return
            }
        }
        scheduleWork()
    }

    private func carryOut(_ effects: [Effect]) {
        let agreed: Moment? = coordinator.correctedTime
        correctedTime.withLock { $0 = agreed }
        var writes: [LogWriter.Job] = []
        for effect in effects {
            switch effect {
            case .persist(let ticket, let write): writes.append(.write(ticket, write))
            case .compact(let group, let index, let configuration):
                writes.append(.compact(group, through: index, configuration))
            case .apply(let shard, let entries) where leaders.withLock({ $0.hasRemoteLeader(shard) }):
                appliers[shard]?.putDeferred(entries, timedBy: loop)
            case .apply(let shard, let entries): appliers[shard]?.put(.apply(entries))
            case .query(let id, let shard, let query, let moment):
                if let applier = appliers[shard] {
                    applier.put(.query(id, query, at: moment))
                } else {
                    post(.answered(id, nil))
                }
            case .reply(let id, let answer): waiting.removeValue(forKey: id)?.resume(returning: answer)
            case .leadersChanged(let table): publish(table)
            case .settingsChanged(let settings): observer.settingsChanged(settings)
            case .alarm(let alarm):
                observer.raise(alarm)
                if let loss = lossOfLog(shownBy: alarm) {
                    observer.fail(StoreError.corrupt(file: folder.log, detail: loss))
                }
            case .handedOver:
                isHandedOver = true
                for continuation in handedOver { continuation.resume() }
                handedOver = []
            case .drained:
                isDrained = true
                for continuation in drained { continuation.resume() }
                drained = []
            case .peers(let peers):
                network.carryOut(effect)
                LogRepair.remember(Array(peers.values), in: folder)
            case .registryChanged(let registry):
                if let before = network.registry { observer.registryChanged(from: before, to: registry) }
                network.carryOut(effect)
                memory.note(held: coordinator.heldShards)
            case .send, .datagram, .silent: network.carryOut(effect)
            case .openShard(let shard, let generation): appliers[shard]?.put(.open(generation: generation))
            case .dropShard(let shard): appliers[shard]?.put(.drop)
            case .takeSnapshot(let transfer, let shard):
                appliers[shard]?.put(.snapshot(transfer, into: folder.outgoing(transfer)))
            case .sendSnapshot(let transfer, let node, let header): send(transfer, to: node, header)
            case .dropSnapshot(let transfer): discard(folder.outgoing(transfer))
            case .discardReceived(let path): discard(path)
            }
        }
        log.put(writes)
    }

    /// A shard without a remote leader may soon be led here, so its deferred entries are applied during the election.
    private func publish(_ table: LeaderTable) {
        leaders.withLock { $0 = table }
        for (shard, applier) in appliers where !table.hasRemoteLeader(shard) { applier.applyDeferred() }
    }

    /// Deletes a snapshot on another thread, because freeing a large file can take seconds.
    private func discard(_ path: String) { NIOThreadPool.singleton.submit { _ in PrivateFile.remove(path) } }

    /// What is wrong with `node.db` if only the other nodes could show it. The node must then stop and be repaired.
    private func lossOfLog(shownBy alarm: Alarm) -> String? {
        if case .forgotten(let group, let index) = alarm {
            let whose = if case .shard(let shard) = group { "shard \(shard)" } else { "the registry" }
            return "it lacks entries of \(whose), up to number \(index), which it had acknowledged"
        }
        if alarm == .outdatedFolder { return "it is an old copy, whose replicas the cluster has replaced" }
        let hasDiverged = alarm == .cannotContinue(.registry) && observer.damage(of: .registry) == nil
        return hasDiverged ? "its entries of the registry differ from the leader's" : nil
    }

    private func send(_ transfer: TransferID, to node: NodeID, _ header: SnapshotHeader) {
        let path = folder.outgoing(transfer)
        let (name, bytes) = (node.description, header.encoded())
        Task { [network] in
            let result = await network.send(path, header: bytes, to: name)
            post(.snapshotSent(transfer, result))
        }
    }

    /// Schedules a tick for the coordinator's next deadline, if it has one.
    private func arm() {
        guard let deadline = coordinator.nextDeadline else { return }
        if let alarm, alarm.deadline <= deadline { return }
        alarm?.cancel()
        let cancel = clock.schedule(at: deadline, on: loop) { [weak self] in
            self?.assumeIsolated { $0.wake(at: deadline) }
        }
        alarm = (deadline, cancel)
    }

    private func wake(at deadline: Duration) {
        if alarm?.deadline == deadline { alarm = nil }
        deliver(.input(.tick))
    }
}
