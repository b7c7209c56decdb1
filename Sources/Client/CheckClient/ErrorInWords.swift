import AsyncHTTPClient
import Foundation

extension Error {
    /// The error for a person to read, also if its type has no description.
    package var inWords: String {
        switch self {
        case is CancellationError: "interrupted"
        case let error as HTTPClientError: error.shortDescription
        case let error as DecodingError: "unexpected JSON: \(error.fault)"
        case is CocoaError, is POSIXError: localizedDescription
        default: Self.self is any CustomStringConvertible.Type ? "\(self)" : "unexpected failure: \(spelledOut)"
        }
    }

    /// The names in the value as words: `timeout(Values.DeliveryOutcome.notApplied)` gives "timeout not applied".
    private var spelledOut: String {
        "\(self)".replacing(#/(?:[A-Z]\w*\.)+/#, with: "")
            .replacing(#/([a-z])([A-Z])/#) { "\($0.output.1) \($0.output.2.lowercased())" }
            .split { "()\" ".contains($0) }.joined(separator: " ")
    }
}
