import API
import Coordinator
import HTTPServer
import ShardMessages
import Tables
import Values

// Turns the declared fields of an operation into the checks of its query and its body.

extension JSONSchema {
    /// What a request may send for a value of this shape and rule.
    ///
    /// - Parameter otherText: applies to each text without a rule of its own.
    init(_ shape: Shape, _ rule: Rule? = nil, otherText: JSONStringRule = .length(0...HTTPLimits.textWithoutRule)) {
        switch shape {
        case .optional(let inner): self.init(inner, rule, otherText: otherText)
        case .flag: self = .boolean
        case .integer: self = .integer(rule?.range ?? 0...Int(Int32.max))
        case .number:
            let range = rule?.range ?? 0...Int(Int32.max)
            self = .number(Double(range.lowerBound)...Double(range.upperBound))
        case .text: self = .string(rule?.text ?? otherText)
        case .time: self = .string(rule?.text ?? Rule.Term.time.rule)
        case .list(let element):
            if case .each(let rule, let most) = rule {
                self = .array(of: JSONSchema(element, rule, otherText: otherText), count: 0...most)
            } else if case .rows = rule {
                self = .array(of: .unchecked(JSONSchema(element, otherText: .anyText)), count: 0...Int.max)
            } else {
                self = .array(of: JSONSchema(element, otherText: otherText), count: 0...Int.max)
            }
        case .object(_, _, let fields): self = .object(fields.expanded.map { JSONProperty($0, otherText: otherText) })
        case .either(let forms): self = .oneOf(forms.map { JSONSchema($0.shape, $0.rule, otherText: otherText) })
        case .any, .dictionary: preconditionFailure("a request must declare all its fields")
        }
    }
}

extension JSONProperty {
    fileprivate init(_ field: FieldDescription, otherText: JSONStringRule) {
        let isRequired = if case .flag = field.shape { false } else { !field.shape.isOptional }
        let schema: JSONSchema = JSONSchema(field.shape, field.rule, otherText: otherText)
        let notes: [String] = [field.note, field.shape.modelNote].filter { !$0.isEmpty }
        self.init(field.name, schema, isRequired: isRequired, note: notes.joined(separator: "; "))
    }
}

extension Shape {
    /// The note of the model, or of the model that a list holds.
    var modelNote: String {
        switch self {
        case .optional(let inner), .list(let inner): inner.modelNote
        case .object(_, let note, _): note
        case .text, .integer, .number, .flag, .time, .any, .dictionary, .either: ""
        }
    }
}

extension QueryParameter {
    init(_ field: FieldDescription) {
        let form: Form =
            switch JSONSchema(field.shape, field.rule) {
            case .string(let rule): if case .valid(.time) = field.rule { .time } else { .text(rule) }
            case .integer(let range): .integer(range)
            case .boolean: .flag
            case .unchecked, .number, .array, .object, .oneOf:
                preconditionFailure("the query parameter \(field.name) must be a String, an Int or a Bool")
            }
        self.init(field.name, form, field.note)
    }
}

extension [FieldDescription] {
    /// The fields as they appear in JSON: with each setting of a service as a field of its own.
    package var expanded: [FieldDescription] {
        flatMap { if case .serviceSettings = $0.rule { ServiceSettings.fields } else { [$0] } }
    }
}

extension Rule {
    fileprivate var range: ClosedRange<Int>? { if case .range(let range) = self { range } else { nil } }

    /// The rule's constraint on a string.
    package var text: JSONStringRule? {
        switch self {
        case .length(let range): .length(range)
        case .oneOf(let words): .oneOf(words)
        case .valid(let term): term.rule
        case .range, .whole, .each, .rows, .serviceSettings: nil
        }
    }
}

extension Rule.Term {
    var rule: JSONStringRule {
        switch self {
        case .screenName: .screenName
        case .plainName: .plainName
        case .namePrefix: .namePrefix
        case .accountID: .accountID
        case .serviceName: .serviceName
        case .operatorName: .operatorName
        case .secret: .secret
        case .nodeName: .length(1...Registry.Member.longestName)
        case .clientID: JSONStringRule("1 to 19 digits without a leading zero") { ClientID($0) != nil }
        case .leaseID: JSONStringRule("the id of a lease") { LeaseID($0) != nil }
        case .time: JSONStringRule("a time as in RFC 3339") { Timestamp($0) != nil }
        case .priority: .oneOf(Lane.allCases.map(\.name))
        case .taskState: .oneOf(TaskState.allCases.map(\.rawValue))
        case .taskFailure: .oneOf(TaskFailure.allCases.map(\.name))
        case .clientState: .oneOf(ClientState.allCases.map(\.rawValue))
        case .clientStates: .list(of: ClientState.allCases.map(\.rawValue))
        case .serviceState: .oneOf(Values.Service.State.allCases.map(\.rawValue))
        case .schema: .oneOf(Values.Service.Schema.allCases.map(\.rawValue))
        case .platform: .oneOf(Platform.allCases.map(\.rawValue))
        case .direction: .oneOf(RelationDirection.allCases.map(\.rawValue))
        case .verdict: .oneOf(Values.Verdict.allCases.map(\.name))
        case .knownVerdict: .oneOf(Values.Verdict.allCases.filter { $0 != .unknown }.map(\.name))
        case .verdictOf(let schema): .oneOf(Values.Service.Schema(rawValue: schema)?.verdicts.map(\.name) ?? [])
        case .observationStatus: .oneOf(ObservationItem.Status.allCases.map(\.name))
        case .discoveryStop: .oneOf(DiscoveryStop.allCases.map(\.name))
        case .invalidRowReason: .oneOf(InvalidRow.Reason.allCases.map(\.rawValue))
        }
    }
}

extension JSONStringRule {
    static let anyText: JSONStringRule = JSONStringRule("any text") { _ in true }
    static let idempotencyKey: JSONStringRule = JSONStringRule(
        "1 to 64 visible ASCII characters", pattern: "^[!-~]{1,64}$"
    ) { key in (1...64).contains(key.utf8.count) && key.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F } }

    private static let nameFormats: [TextFormat] = Platform.allCases.map { $0.definition.nameFormat }
    package static let screenName: JSONStringRule = anyOf(nameFormats + [ScreenName.idFormat]) { ScreenName($0) != nil }
    /// A name, and not `id:ID`.
    static let plainName: JSONStringRule = anyOf(nameFormats) { ScreenName($0)?.isID == false }
    package static let accountID: JSONStringRule = anyOf(
        Platform.allCases.map { $0.definition.idFormat },
        longest: Platform.allCases.reduce(1) { max($0, $1.definition.longestID) }
    ) {
        AccountID($0) != nil
    }
    static let namePrefix: JSONStringRule = {
        // In a pattern, a hyphen must come last.
        let signs: [String] = (Platform.nameSigns.filter { $0 != "-" } + "-").map { String($0) }
        return JSONStringRule(
            "1 to \(ScreenName.maximumLength) of A-Z a-z 0-9 \(signs.joined(separator: " ")), or \(ScreenName.idPrefix) for the accounts without a name",
            pattern: "^([A-Za-z0-9\(signs.joined())]{1,\(ScreenName.maximumLength)}|\(ScreenName.idPrefix))$"
        ) { ScreenName.isPrefix($0) || $0 == ScreenName.idPrefix }
    }()

    /// One or more of these words, separated by commas.
    fileprivate static func list(of words: [String]) -> JSONStringRule {
        let word = "(\(words.joined(separator: "|")))"
        return JSONStringRule(
            "one or more of \(words.joined(separator: ", ")), separated by commas", pattern: "^\(word)(,\(word))*$"
        ) { text in
            text.split(separator: ",", omittingEmptySubsequences: false).allSatisfy { words.contains(String($0)) }
        }
    }

    private static func anyOf(
        _ formats: [TextFormat], longest: Int = ScreenName.maximumLength, accepts: @escaping @Sendable (String) -> Bool
    ) -> JSONStringRule {
        JSONStringRule(
            formats.map(\.meaning).joined(separator: ", or "),
            pattern: "^(\(formats.map(\.pattern).joined(separator: "|")))$", lengths: 1...longest, accepts: accepts)
    }

    package static let operatorName = JSONStringRule(
        "1 to 32 of a-z 0-9 -, not - first", pattern: "^[a-z0-9][a-z0-9-]{0,31}$"
    ) { Registry.Operator.isName($0) }
    fileprivate static let secret = JSONStringRule(
        "\(CommonLimits.secretLengths.lowerBound) to \(CommonLimits.secretLengths.upperBound) of A-Z a-z 0-9 - _",
        pattern: "^[A-Za-z0-9_-]{\(CommonLimits.secretLengths.lowerBound),\(CommonLimits.secretLengths.upperBound)}$"
    ) {
        SecretHash(ofSecret: $0.utf8) != nil
    }
}
