import ArgumentParser
import CheckClient
import Foundation

/// A time on the command line: RFC 3339, a day in UTC, `now`, or an age such as `2h`.
package struct PointInTime: ExpressibleByArgument, Hashable, Sendable {
    /// The time in RFC 3339.
    package let text: String

    package init?(argument: String) { self.init(argument, now: Date()) }

    package init?(_ argument: String, now: Date) {
        if argument == "now" {
            text = JSONCoding.text(now)
        } else if argument.last?.isLetter == true, let age = LengthOfTime(argument: argument) {
            text = JSONCoding.text(max(now - Double(age.seconds), Date(timeIntervalSince1970: 0)))
        } else {
            // The text is passed on unchanged. The node rejects a day such as 31 February, which `Date` would move.
            text = argument.count == "2026-01-31".count ? argument + "T00:00:00Z" : argument
            guard JSONCoding.moment(text) != nil else { return nil }
        }
    }

    static func help(_ abstract: String) -> ArgumentHelp {
        ArgumentHelp("\(abstract): RFC 3339, a day (2026-01-31), an age (2h) or now.", valueName: "time")
    }
}

/// The `--from` and `--to` options.
struct PeriodOptions: ParsableArguments {
    @Option(help: PointInTime.help("The start of the period"))
    var from: PointInTime?

    @Option(help: PointInTime.help("Its end, exclusive"))
    var to: PointInTime?
}
