import Coding
import Values

/// A step of adding, rechecking or deleting a dataset. Every step may be repeated.
///
/// An upload is `begin`, any number of `store`, `adopt` until every shard has ended it, and `publish`. So a file that
/// turns out to be bad adds no user, and a dataset is visible only when it is whole.
package enum DatasetCommand: Hashable, Sendable, Coded {
    // For the catalog
    /// Gives an upload its id.
    case begin(DatasetName, replacing: Bool)
    /// A keep-alive for an upload. Without one, the upload is abandoned after ``Limits/uploadSeconds``.
    case keep(DatasetID)
    /// Makes the upload visible under its name.
    case publish(DatasetRecord, replacing: Bool)
    /// Gives the upload up, unless it was published.
    case abandon(DatasetID)
    case remove(DatasetName)
    case change(DatasetName, DatasetChange)

    // For every shard
    case store(DatasetID, [DatasetRow])
    /// Adds the accounts of the next rows as users, and creates tasks for those that have no answer.
    case adopt(DatasetID, [Question], Lane)
    /// Rechecks the accounts whose last check is older than a time, beginning at the row `from`.
    case recheck(DatasetID, olderThan: Timestamp, from: Int)
    /// Tells the shard that the catalog has dropped a dataset, as an event does later, and asks how far its erasure is.
    case erase(DatasetID)
    /// Stores rows whose users the node has found, with the uid of each.
    case storeKnown(DatasetID, [DatasetRow], uids: [Int64])
    /// Stores rows that share the user of an earlier row with the same id, with the name that the file has in each.
    case storeAliases(DatasetID, [DatasetRow], writtenNames: [ScreenName])
    /// Like `adopt`, for a dataset with terms.
    case adoptUnder(DatasetTerms, DatasetID, Lane)
    /// Applies a dataset's new terms, as an event does later, and asks how far the ``DatasetPass`` is that they start.
    case pass(DatasetID, DatasetTerms)

    case reach(ReachCommand)

    package var stateVersion: UInt32 {
        switch self {
        case .begin, .keep, .abandon, .remove, .store, .adopt, .recheck, .erase: StateVersion.datasets
        case .publish(let record, _): record.stateVersion
        case .storeKnown: StateVersion.jobs
        case .change(_, let change): change.stateVersion
        case .adoptUnder(let terms, _, _), .pass(_, let terms): terms.stateVersion
        case .storeAliases: StateVersion.reach
        case .reach(let command): command.stateVersion
        }
    }

    private enum Tag: UInt8, CaseTag {
        case begin = 1, keep = 2, publish = 3, abandon = 4, remove = 5, store = 6, adopt = 7, recheck = 8, erase = 9
        case change = 10, storeKnown = 11, adoptUnder = 12, pass = 13, reach = 14, storeAliases = 15
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .begin(let name, let replacing): writer.put(Tag.begin, name, replacing)
        case .keep(let id): writer.put(Tag.keep, id)
        case .publish(let record, let replacing): writer.put(Tag.publish, Counted(record), replacing)
        case .abandon(let id): writer.put(Tag.abandon, id)
        case .remove(let name): writer.put(Tag.remove, name)
        case .store(let id, let rows): writer.put(Tag.store, id, rows)
        case .adopt(let id, let questions, let lane): writer.put(Tag.adopt, id, questions, lane)
        case .recheck(let id, let moment, let row): writer.put(Tag.recheck, id, moment, row)
        case .erase(let id): writer.put(Tag.erase, id)
        case .change(let name, let change): writer.put(Tag.change, name, Counted(change))
        case .storeKnown(let id, let rows, let uids): writer.put(Tag.storeKnown, id, rows, uids)
        case .storeAliases(let id, let rows, let names): writer.put(Tag.storeAliases, id, rows, names)
        case .adoptUnder(let terms, let id, let lane): writer.put(Tag.adoptUnder, Counted(terms), id, lane)
        case .pass(let id, let terms): writer.put(Tag.pass, id, Counted(terms))
        case .reach(let command): writer.put(Tag.reach, command)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .begin: self = try .begin(reader.take(), replacing: reader.take())
        case .keep: self = try .keep(reader.take())
        case .publish: self = try .publish(reader.take(Counted<DatasetRecord>.self).value, replacing: reader.take())
        case .abandon: self = try .abandon(reader.take())
        case .remove: self = try .remove(reader.take())
        case .store: self = try .store(reader.take(), reader.take())
        case .adopt: self = try .adopt(reader.take(), reader.take(), reader.take())
        case .recheck: self = try .recheck(reader.take(), olderThan: reader.take(), from: reader.take())
        case .erase: self = try .erase(reader.take())
        case .change: self = try .change(reader.take(), reader.take(Counted<DatasetChange>.self).value)
        case .storeKnown: self = try .storeKnown(reader.take(), reader.take(), uids: reader.take())
        case .storeAliases: self = try .storeAliases(reader.take(), reader.take(), writtenNames: reader.take())
        case .adoptUnder:
            self = try .adoptUnder(reader.take(Counted<DatasetTerms>.self).value, reader.take(), reader.take())
        case .pass: self = try .pass(reader.take(), reader.take(Counted<DatasetTerms>.self).value)
        case .reach: self = try .reach(reader.take())
        }
    }
}

/// The result of a ``DatasetCommand``. Only what applies is set.
package struct DatasetStep: Hashable, Sendable, PackedRecord {
    /// The upload that began.
    package var begun: DatasetID?
    /// The dataset that was replaced, abandoned or removed. Its rows are to be erased.
    package var dropped: DatasetID?
    /// The row at which the command has to go on, or the thousandths of its job that are done; `nil` if it has ended.
    package var next: Int?
    /// The number of accounts that got a new task, and of those whose tasks were all already under way.
    package var requeued: Int = 0
    package var running: Int = 0
    package var reach: ReachAnswer?

    package init(begun: DatasetID? = nil, dropped: DatasetID? = nil, next: Int? = nil, reach: ReachAnswer? = nil) {
        self.reach = reach
        self.begun = begun
        self.dropped = dropped
        self.next = next
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var step = try Self(begun: coder.next(\.begun), dropped: coder.next(\.dropped), next: coder.next(\.next))
        step.requeued = try coder.next(\.requeued)
        step.running = try coder.next(\.running)
        step.reach = try coder.trailing { $0.reach.map(Counted.init) }?.value
        return step
    }
}

/// A question about datasets, or about the graph.
package enum DatasetQuery: Hashable, Sendable, Coded {
    // For the catalog
    case named(DatasetName)
    /// The datasets whose names come after the text, in order.
    case all(after: String, limit: Int)

    // For every shard
    case progress([DatasetID])
    /// The shard's rows within a range of row numbers. The answer may end early at its size limit.
    case rows(DatasetID, from: Int, count: Int, asOf: Timestamp?)
    case follows(FollowFilter, Page)
    /// The users that are marked for a service, or for any.
    case asked(ServiceName?, asOf: Timestamp?, Page)
    /// The lists that a service has asked for, or any service, with their states.
    case askedLists(ServiceName?, asOf: Timestamp?, Page)
    case figures([DatasetID])
    case reach(ReachQuery)
    /// The shard's rows among these, which are in ascending order. The answer may end early at its size limit.
    case chosenRows(DatasetID, [Int])
    /// The shard's next rows whose file has given them a contact that the catalog does not have.
    case rowsWithWaitingContacts(DatasetID, from: Int)
    case contacts(ContactQuery)

    private enum Tag: UInt8, CaseTag {
        case named = 1, all = 2, progress = 3, rows = 4, follows = 5, asked = 6, figures = 7, reach = 8
        case chosenRows = 9, contacts = 10, askedLists = 11, rowsWithWaitingContacts = 12
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .named(let name): writer.put(Tag.named, name)
        case .all(let after, let limit): writer.put(Tag.all, after, limit)
        case .progress(let ids): writer.put(Tag.progress, ids)
        case .rows(let id, let from, let count, let asOf): writer.put(Tag.rows, id, from, count, asOf)
        case .follows(let filter, let page): writer.put(Tag.follows, filter, page)
        case .asked(let service, let asOf, let page): writer.put(Tag.asked, service, asOf, page)
        case .askedLists(let service, let asOf, let page): writer.put(Tag.askedLists, service, asOf, page)
        case .figures(let ids): writer.put(Tag.figures, ids)
        case .reach(let query): writer.put(Tag.reach, query)
        case .chosenRows(let id, let numbers): writer.put(Tag.chosenRows, id, numbers)
        case .rowsWithWaitingContacts(let id, let from): writer.put(Tag.rowsWithWaitingContacts, id, from)
        case .contacts(let query): writer.put(Tag.contacts, query)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .named: self = try .named(reader.take())
        case .all: self = try .all(after: reader.take(), limit: reader.take())
        case .progress: self = try .progress(reader.take())
        case .rows: self = try .rows(reader.take(), from: reader.take(), count: reader.take(), asOf: reader.take())
        case .follows: self = try .follows(reader.take(), reader.take())
        case .asked: self = try .asked(reader.take(), asOf: reader.take(), reader.take())
        case .askedLists: self = try .askedLists(reader.take(), asOf: reader.take(), reader.take())
        case .figures: self = try .figures(reader.take())
        case .reach: self = try .reach(reader.take())
        case .chosenRows: self = try .chosenRows(reader.take(), reader.take())
        case .rowsWithWaitingContacts: self = try .rowsWithWaitingContacts(reader.take(), from: reader.take())
        case .contacts: self = try .contacts(reader.take())
        }
    }

    var needs: Needs {
        switch self {
        case .follows(let filter, _): Needs(service: filter.service)
        case .asked(let service, _, _), .askedLists(let service, _, _): Needs(service: service)
        // A backup lists the datasets.
        case .all: .belowFloor(since: StateVersion.datasets)
        case .named, .progress, .rows, .figures, .reach, .chosenRows, .rowsWithWaitingContacts: Needs()
        case .contacts(let query): query.needs
        }
    }
}

package enum DatasetResult: Hashable, Sendable, Coded {
    case records([DatasetRecord], hasMore: Bool)
    /// In the order of the query; `nil` for a dataset that the shard has dropped.
    case progress([DatasetProgress?])
    case rows(AnsweredPage)
    case follows(Listing<FollowPiece>)
    case asked(Listing<AccountAnswer>)
    case askedLists(Listing<AskedList>)
    /// In the order of the query.
    case figures([DatasetFigures])
    case reach(ReachAnswer)
    case contacts(ContactResult)

    private enum Tag: UInt8, CaseTag {
        case records = 1, progress = 3, rows = 4, follows = 5, asked = 6, figures = 7, reach = 8, contacts = 10
        case askedLists = 11
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .records(let records, let hasMore): writer.put(Tag.records, records.map(Counted.init), hasMore)
        case .progress(let progress): writer.put(Tag.progress, progress)
        case .rows(let page): writer.put(Tag.rows, page)
        case .follows(let listing): writer.put(Tag.follows, listing)
        case .asked(let listing): writer.put(Tag.asked, listing)
        case .askedLists(let listing): writer.put(Tag.askedLists, listing)
        case .figures(let figures): writer.put(Tag.figures, figures)
        case .reach(let answer): writer.put(Tag.reach, Counted(answer))
        case .contacts(let result): writer.put(Tag.contacts, result)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .records:
            self = try .records(reader.take([Counted<DatasetRecord>].self).map(\.value), hasMore: reader.take())
        case .progress: self = try .progress(reader.take())
        case .rows: self = try .rows(reader.take())
        case .follows: self = try .follows(reader.take())
        case .asked: self = try .asked(reader.take())
        case .askedLists: self = try .askedLists(reader.take())
        case .figures: self = try .figures(reader.take())
        case .reach: self = try .reach(reader.take(Counted<ReachAnswer>.self).value)
        case .contacts: self = try .contacts(reader.take())
        }
    }
}

/// Whether a dataset's row is confirmed to refer to the user that it is stored with.
package enum RowBinding: Hashable, Sendable {
    case bound
    /// The row has only a name, and the next check must show that the user still has that name.
    case unbound
    /// The row is not adopted yet, but the uploading node has resolved its user.
    case known(uid: Int64)
}
