import Checks
import Coding
import Consensus
import HashRing
import Wire

extension CallBody {
    private enum Kind: UInt8 { case command = 1, query, registry, drain, report, sources }

    func encode(into writer: inout FrameWriter) {
        switch self {
        case .command(let shard, let command, let admits):
            writer.put(Kind.command.rawValue)
            writer.put(shard.rawValue)
            writer.put(admits)
            writer.putRest(command.encoded())
        case .query(let shard, let query):
            writer.put(Kind.query.rawValue)
            writer.put(shard.rawValue)
            writer.putRest(query.encoded())
        case .registry(let entry):
            writer.put(Kind.registry.rawValue)
            writer.put(entry != nil)
            writer.putRest(entry ?? [])
        case .drain(let home):
            writer.put(Kind.drain.rawValue)
            writer.put(home.rawValue)
        case .report: writer.put(Kind.report.rawValue)
        case .sources(let shard, let tallies):
            writer.put(Kind.sources.rawValue)
            writer.put(shard.rawValue)
            var packed = ByteWriter()
            for tally in tallies {
                packed.varint(tally.source.rawValue)
                for count in [tally.wanted, tally.returned, tally.shown, tally.reported] { packed.put(count) }
            }
            writer.putRest(packed.bytes)
        }
    }

    init(_ reader: inout FrameReader) throws(FrameError) {
        guard let kind = Kind(rawValue: try reader.take(UInt8.self)) else { throw FrameError(what: "a call") }
        switch kind {
        case .command:
            let shard = try reader.takeShard()
            let admits = try reader.takeFlag()
            do { self = .command(shard, try Command(encoded: reader.takeRest()), admits: admits) } catch {
                throw FrameError(what: "a command")
            }
        case .query:
            let shard = try reader.takeShard()
            do { self = .query(shard, try Query(encoded: reader.takeRest())) } catch {
                throw FrameError(what: "a query")
            }
        case .registry: self = .registry(entry: try reader.takeFlag() ? reader.takeRest() : nil)
        case .drain: self = .drain(toward: try reader.takeShard())
        case .report: self = .report
        case .sources:
            let shard = try reader.takeShard()
            self = .sources(shard, try Self.tallies(reader.takeRest()))
        }
    }

    private static func tallies(_ bytes: [UInt8]) throws(FrameError) -> [SourceTally] {
        var reader = ByteReader(bytes)
        var tallies: [SourceTally] = []
        while !reader.atEnd {
            guard let source = try? reader.take(Source.self), let counts: [Int] = try? reader.take(count: 4),
                counts.allSatisfy({ $0 <= Int(UInt32.max) })
            else {
                throw FrameError(what: "what networks were shown")
            }
            tallies.append(
                SourceTally(
                    source: source, wanted: counts[0], returned: counts[1], shown: counts[2], reported: counts[3]))
        }
        return tallies
    }
}

extension CallAnswer {
    private enum Kind: UInt8 { case outcome = 1, found, registry, drained, report, lost, elsewhere, room }

    func encode(into writer: inout FrameWriter) {
        switch self {
        case .outcome(let outcome):
            writer.put(Kind.outcome.rawValue)
            writer.putRest(outcome.encoded())
        case .found(let result):
            writer.put(Kind.found.rawValue)
            writer.putRest(result.encoded())
        case .registry(let outcome, let version):
            writer.put(Kind.registry.rawValue)
            writer.put(version)
            outcome.encode(into: &writer)
        case .room(let users):
            writer.put(Kind.room.rawValue)
            writer.put(UInt32(clamping: users))
        case .drained: writer.put(Kind.drained.rawValue)
        case .report(let report):
            writer.put(Kind.report.rawValue)
            report.encode(into: &writer)
        case .lost(let loss):
            writer.put(Kind.lost.rawValue)
            writer.put(loss.reason.rawValue)
            writer.put(loss.outcome.rawValue)
        case .elsewhere(let node):
            writer.put(Kind.elsewhere.rawValue)
            writer.put(node != nil)
            if let node { writer.put(node) }
        }
    }

    init(_ reader: inout FrameReader) throws(FrameError) {
        guard let kind = Kind(rawValue: try reader.take(UInt8.self)) else { throw FrameError(what: "an answer") }
        switch kind {
        case .outcome:
            do { self = .outcome(try Outcome(encoded: reader.takeRest())) } catch {
                throw FrameError(what: "an outcome")
            }
        case .found:
            do { self = .found(try QueryResult(encoded: reader.takeRest())) } catch {
                throw FrameError(what: "a result")
            }
        case .registry:
            let version = try reader.take(UInt64.self)
            self = .registry(try RegistryOutcome(&reader), version: version)
        case .room: self = .room(Int(try reader.take(UInt32.self)))
        case .drained: self = .drained
        case .report: self = .report(try NodeReport(&reader))
        case .lost:
            guard let reason = Loss.Reason(rawValue: try reader.takeText()),
                let outcome = DeliveryOutcome(rawValue: try reader.takeText())
            else { throw FrameError(what: "a loss") }
            self = .lost(Loss(reason: reason, outcome: outcome))
        case .elsewhere: self = .elsewhere(try reader.takeFlag() ? try reader.takeNode() : nil)
        }
    }
}

extension RegistryOutcome {
    private enum Kind: UInt8 { case done = 1, current, refused, service }

    fileprivate func encode(into writer: inout FrameWriter) {
        switch self {
        case .done: writer.put(Kind.done.rawValue)
        case .current: writer.put(Kind.current.rawValue)
        case .refused(let refusal):
            writer.put(Kind.refused.rawValue)
            writer.put(refusal.rawValue)
        case .service(let service, let created):
            writer.put(Kind.service.rawValue)
            writer.put(created)
            guard let bytes = try? service.wire.bytes() else { preconditionFailure("a service always has a form") }
            writer.putRest(bytes)
        }
    }

    fileprivate init(_ reader: inout FrameReader) throws(FrameError) {
        guard let kind = Kind(rawValue: try reader.take(UInt8.self)) else { throw FrameError(what: "an outcome") }
        switch kind {
        case .done: self = .done
        case .current: self = .current
        case .refused:
            guard let refusal = RegistryRefusal(rawValue: try reader.takeText()) else {
                throw FrameError(what: "a refusal")
            }
            self = .refused(refusal)
        case .service:
            let created = try reader.takeFlag()
            do { self = .service(try Service(WireRegistryService(bytes: reader.takeRest())), created: created) } catch {
                throw FrameError(what: "a service")
            }
        }
    }
}

extension NodeReport {
    func encode(into writer: inout FrameWriter) {
        writer.put(Int64(clockOffsetMilliseconds))
        writer.put(UInt32(replicas.count))
        for replica in replicas { replica.encode(into: &writer) }
    }

    init(_ reader: inout FrameReader) throws(FrameError) {
        clockOffsetMilliseconds = Int(try reader.take(Int64.self))
        replicas = []
        for _ in 0..<(try reader.takeCount(of: 28)) { replicas.append(try Replica(&reader)) }
    }
}

extension NodeReport.Replica {
    fileprivate func encode(into writer: inout FrameWriter) {
        writer.put(group.number)
        writer.put(id.rawValue)
        writer.put(term)
        writer.put(applied)
        writer.put(digest != nil)
        if let digest {
            writer.put(digest.index)
            writer.putCounted(digest.bytes)
        }
        writer.put(leadership != nil)
        leadership?.encode(into: &writer)
    }

    fileprivate init(_ reader: inout FrameReader) throws(FrameError) {
        guard let group = GroupKey(number: UInt32(try reader.take(UInt16.self))) else {
            throw FrameError(what: "a group")
        }
        self.group = group
        id = ReplicaID(try reader.take(UInt64.self))
        term = try reader.take(UInt64.self)
        applied = try reader.take(UInt64.self)
        if try reader.takeFlag() {
            let index = try reader.take(UInt64.self)
            digest = NodeReport.Digest(index: index, bytes: try reader.takeCounted())
        }
        if try reader.takeFlag() { leadership = try NodeReport.Leadership(&reader) }
    }
}

extension NodeReport.Leadership {
    fileprivate func encode(into writer: inout FrameWriter) {
        let lists = [
            configuration.voters, configuration.outgoing, configuration.learners, configuration.nextLearners,
        ]
        for list in lists {
            writer.put(UInt32(list.count))
            for replica in list { writer.put(replica.rawValue) }
        }
        writer.put(UInt32(catchingUp.count))
        for learner in catchingUp {
            writer.put(learner.replica.rawValue)
            writer.put(learner.match)
        }
        writer.put(lastIndex)
    }

    fileprivate init(_ reader: inout FrameReader) throws(FrameError) {
        var lists: [[ReplicaID]] = []
        for _ in 0..<4 {
            var list: [ReplicaID] = []
            for _ in 0..<(try reader.takeCount(of: 8)) { list.append(ReplicaID(try reader.take(UInt64.self))) }
            lists.append(list)
        }
        configuration = Configuration(
            voters: lists[0], outgoing: lists[1], learners: lists[2], nextLearners: lists[3])
        catchingUp = []
        for _ in 0..<(try reader.takeCount(of: 16)) {
            let replica = ReplicaID(try reader.take(UInt64.self))
            catchingUp.append((replica, try reader.take(UInt64.self)))
        }
        lastIndex = try reader.take(UInt64.self)
    }
}
