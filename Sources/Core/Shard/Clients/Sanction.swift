import Coding
import Values

/// Why a client is throttled or quarantined.
enum SanctionCause: Hashable {
    /// Its results for a service differ from too many others. Only this cause is lifted without an operator's order.
    case unreliable(ServiceName)
    case bucketsDied(Int, ended: Int)
    /// It went on asking after its window was used up.
    case askedTooOften(times: Int)
    /// In an operator's words. Older records have the two malfunctions in words too.
    case stated(String)

    /// What the client and the activity log are told. It gives no figures about agreement, which is secret.
    ///
    /// The log is replicated, and older records hold these words. So new words need a new state version.
    var sentence: String {
        switch self {
        case .unreliable(let service): Self.unreliableWords.before + service.text + Self.unreliableWords.after
        case .bucketsDied(let dead, let ended): "\(dead) of \(ended) buckets died"
        case .askedTooOften(let times): "asked \(times) times in one window after its users were used up"
        case .stated(let words): words
        }
    }

    private static let unreliableWords: (before: String, after: String) = (
        "the agreement of its results for ", " is too low"
    )

    /// Reads what was stored below state version 8. No other code looks into a sentence.
    fileprivate init(oldSentence sentence: String) {
        let (before, after): (String, String) = Self.unreliableWords
        let name = String(
            decoding: sentence.utf8.dropFirst(before.utf8.count).dropLast(after.utf8.count), as: UTF8.self)
        let unreliable: Self? = ServiceName(name).map(Self.unreliable)
        self = if let unreliable, unreliable.sentence == sentence { unreliable } else { .stated(sentence) }
    }
}

extension SanctionCause: Coded {
    /// The raw values are stored: never renumber them.
    private enum Tag: UInt8, CodedByProxy {
        case unreliable = 1
        case bucketsDied = 2
        case askedTooOften = 3
        case stated = 4
    }

    func write(to writer: inout ByteWriter) {
        switch self {
        case .unreliable(let service): writer.put(Tag.unreliable, service)
        case .bucketsDied(let dead, let ended): writer.put(Tag.bucketsDied, dead, ended)
        case .askedTooOften(let times): writer.put(Tag.askedTooOften, times)
        case .stated(let words): writer.put(Tag.stated, words)
        }
    }

    init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .unreliable: self = try .unreliable(reader.take())
        case .bucketsDied: self = try .bucketsDied(reader.take(), ended: reader.take())
        case .askedTooOften: self = try .askedTooOften(times: reader.take())
        case .stated: self = try .stated(reader.take())
        }
    }
}

/// A cause in the form in which it is stored. A record keeps its form until its next sanction.
enum Sanction: Hashable {
    case typed(SanctionCause)
    /// Below state version 8. An operator's words can then pass for another cause, as they do on older replicas.
    case sentence(String)

    init(_ cause: SanctionCause, in context: ShardContext) {
        self = context.version.includes(.typedCauses) ? .typed(cause) : .sentence(cause.sentence)
    }

    var cause: SanctionCause {
        switch self {
        case .typed(let cause): cause
        case .sentence(let sentence): SanctionCause(oldSentence: sentence)
        }
    }

    /// For the two fields of a record, of which at most one is present.
    var fields: (sentence: String?, typed: SanctionCause?) {
        switch self {
        case .typed(let cause): (nil, cause)
        case .sentence(let sentence): (sentence, nil)
        }
    }
}
