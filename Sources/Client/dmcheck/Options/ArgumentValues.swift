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

/// A length of time on the command line: seconds, or a number with `s`, `m`, `h` or `d`.
package struct LengthOfTime: ExpressibleByArgument, Hashable, Sendable {
    package let seconds: Int

    package init?(argument: String) {
        let unit: Int
        switch argument.last {
        case "s": unit = 1
        case "m": unit = 60
        case "h": unit = 3600
        case "d": unit = 86400
        default: unit = 0
        }
        guard let count = Int(unit == 0 ? argument : String(argument.dropLast())), count >= 0,
            case let (seconds, overflow) = count.multipliedReportingOverflow(by: max(1, unit)), !overflow
        else { return nil }
        self.seconds = seconds
    }
}

extension LengthOfTime {
    static let hour = LengthOfTime(seconds: 3600)
    package static let day = LengthOfTime(seconds: 86400)

    private init(seconds: Int) { self.seconds = seconds }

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
