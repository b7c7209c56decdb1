import ArgumentParser
import CheckClient
import CommandIO
import Foundation

/// `NAME=VALUE` on the command line. Dots in the name address nested objects.
package struct Assignment: ExpressibleByArgument, Hashable, Sendable {
    package let path: [String]
    package let value: JSONValue

    package init?(argument: String) {
        guard let sign = argument.firstIndex(of: "=") else { return nil }
        path = argument[..<sign].split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        guard !path.contains("") else { return nil }
        let text = String(argument[argument.index(after: sign)...])
        if let number = Int64(text) {
            value = .integer(number)
        } else if text == "true" || text == "false" {
            value = .bool(text == "true")
        } else if let number = Double(text), number.isFinite {
            value = .number(number)
        } else {
            value = .string(text)
        }
    }

    static func requireDistinct(_ assignments: [Assignment]) throws {
        var given: Set<[String]> = []
        guard let repeated = assignments.first(where: { !given.insert($0.path).inserted }) else { return }
        throw ValidationError("\(repeated.path.joined(separator: ".")) is given twice. Leave one of them out.")
    }

    /// All assignments as one object.
    package static func object(_ assignments: [Assignment]) -> JSONValue {
        assignments.reduce(.object([:])) { $0.setting($1.path[...], $1.value) }
    }
}

extension JSONValue {
    fileprivate func setting(_ path: ArraySlice<String>, _ value: JSONValue) -> JSONValue {
        guard let name = path.first else { return value }
        var fields: [String: JSONValue] = if case .object(let fields) = self { fields } else { [:] }
        fields[name] = (fields[name] ?? .object([:])).setting(path.dropFirst(), value)
        return .object(fields)
    }
}

extension [String] {
    /// The values of a repeated option that takes a list with commas, as one such list; `nil` if it is not given.
    var commaList: String? { isEmpty ? nil : joined(separator: ",") }
}

/// A length of time on the command line: a number with `s`, `m`, `h` or `d`. Only 0 needs no unit.
package struct LengthOfTime: ExpressibleByArgument, Hashable, Sendable {
    package let seconds: Int

    package init?(argument: String) {
        let unit: Int
        switch argument.last {
        case "s": unit = 1
        case "m": unit = 60
        case "h": unit = 3600
        case "d": unit = 86400
        default:
            guard argument == "0" else { return nil }
            seconds = 0
            return
        }
        guard let count = Int(argument.dropLast()), count >= 0,
            case let (seconds, overflow) = count.multipliedReportingOverflow(by: unit), !overflow
        else { return nil }
        self.seconds = seconds
    }
}

extension LengthOfTime {
    static let hour = LengthOfTime(seconds: 3600)
    package static let day = LengthOfTime(seconds: 86400)

    private init(seconds: Int) { self.seconds = seconds }

    /// Replaces the parser's refusal of a number without a unit, which names no cause.
    static func explainMissingUnit(in refusal: String) throws {
        guard let match = refusal.firstMatch(of: #/The value '(\d+)' is invalid for '(\S+) <(?:age|duration)>'/#) else {
            return
        }
        let (number, option): (Substring, Substring) = (match.1, match.2)
        throw ValidationError(
            "\(option) \(number) has no unit. Write \(option) \(number)d for days, or \(number)h, \(number)m or \(number)s."
        )
    }

    /// How a default reads in the help.
    package var defaultValueDescription: String {
        switch self {
        case .hour: "1h"
        case .day: "1d"
        default: "\(seconds)s"
        }
    }
}

/// A time on the command line: RFC 3339, a day in UTC, `now`, or an age such as `2h`.
package struct PointInTime: ExpressibleByArgument, Hashable, Sendable {
    /// The time in RFC 3339.
    package let text: String
    /// The argument, if it is a day. It means that day's first moment.
    private var day: String?

    package init?(argument: String) { self.init(argument, now: Date()) }

    package init?(_ argument: String, now: Date) {
        if argument == "now" {
            text = JSONCoding.text(now)
        } else if argument.last?.isLetter == true, let age = LengthOfTime(argument: argument) {
            text = JSONCoding.text(max(now - Double(age.seconds), Date(timeIntervalSince1970: 0)))
        } else {
            let isDay: Bool = argument.count == "2026-01-31".count
            text = isDay ? argument + "T00:00:00Z" : argument
            day = isDay ? argument : nil
            guard JSONCoding.moment(text) != nil else { return nil }
        }
    }

    static func help(_ abstract: String) -> ArgumentHelp {
        ArgumentHelp(
            "\(abstract): RFC 3339, a day (2026-01-31, meaning its first moment in UTC), an age (2h) or now.",
            valueName: "time")
    }

    /// Says what a day in `--as-of` means, and warns if the answer for this time is empty.
    ///
    /// - Parameter missing: the plural noun for what was asked for, if none was found.
    func explainAsOf(missing: String?) {
        var parts: [String] = missing.map { ["warning: no \($0) were known at \(text)"] } ?? []
        if let day {
            parts.append("--as-of \(day) means that day's first moment in UTC; for its end, give \(day)T23:59:59.999Z")
        }
        for part in parts { Terminal.printError("dmcheck: \(part)") }
    }
}

/// The `--from` and `--to` options.
struct PeriodOptions: ParsableArguments {
    @Option(help: PointInTime.help("The start of the period"))
    var from: PointInTime?

    @Option(help: PointInTime.help("Its end, exclusive"))
    var to: PointInTime?
}
