import API
import ShardMessages
import Values

/// One of `CheckResult.detailFields`, ready to validate values.
package struct DetailField: Sendable {
    package static let all = CheckResult.detailFields.map(DetailField.init)

    private let field: FieldDescription

    package var name: String { field.name }

    package init(_ field: FieldDescription) { self.field = field }

    /// Returns the value to store, or `nil` if it breaks the field's rule.
    package func read(_ value: ParsedJSON) -> EventRecord.Value? {
        guard let stored = Self.read(value, as: field.shape) else { return nil }
        return ResultRules.allows(stored.json, in: field) ? stored : nil
    }

    private static func read(_ value: ParsedJSON, as shape: Shape) -> EventRecord.Value? {
        switch shape {
        case .optional(let inner): read(value, as: inner)
        case .text, .time: value.string.map { .text($0) }
        case .integer: value.number?.integer.map { .number($0) }
        case .number: value.number?.double.map { .real($0) }
        case .flag: value.boolean.map { .flag($0) }
        case .any, .list, .dictionary, .object, .either: nil
        }
    }
}

// MARK: Showing a result

extension EventRecord.Value {
    var json: JSONValue {
        switch self {
        case .text(let text): .string(text)
        case .number(let number): .integer(Int64(number))
        case .real(let number): .number(number)
        case .flag(let flag): .bool(flag)
        }
    }
}

extension ResultDetails {
    fileprivate var flagsIfAny: [String]? { flags.isEmpty ? nil : flags }
}

extension Detailed where Base: Model {
    fileprivate init(_ details: ResultDetails, _ fill: (inout Base) -> Void) {
        self.init(.with(fill), details: details.fieldsBesideFlags.reduce(into: [:]) { $0[$1.name] = $1.value.json })
    }
}

extension Detailed<VerdictPeriod> {
    init(_ record: VerdictRecord) {
        self.init(record.details) {
            $0.service = record.service.text
            $0.verdict = record.verdict.name
            $0.conditional = record.conditional
            $0.validFrom = record.validFrom.date
            $0.validTo = record.validTo?.date
            $0.clients = record.clients.map(\.description)
            $0.leases = record.leases.map(\.description)
            $0.flags = record.details.flagsIfAny
        }
    }
}

extension Detailed<ClientObservation> {
    init(_ item: ObservationItem) {
        self.init(item.result.details) {
            $0.client = item.client.description
            $0.lease = item.lease.description
            $0.at = item.at.date
            $0.screenName = item.result.screenName.folded
            $0.service = item.service.text
            $0.verdict = item.result.verdict.name
            $0.followsChecker = item.result.followsChecker
            $0.note = item.result.note
            $0.flags = item.result.details.flagsIfAny
            $0.status = item.status.name
        }
    }
}
