import Foundation

extension Call {
    /// The reason why a call has no answer.
    package enum Failure: Sendable {
        /// There was no connection, so nothing was sent.
        case notConnected
        /// The operating system's error.
        case system(errno: Int32)
        case other
    }
}

extension Call.Outcome {
    private struct Problem: Decodable {
        var outcome: String?
    }

    /// The outcome of an answered call. After a server error it is unknown, unless the answer states it.
    package init(status: Int, body: Data) {
        switch status {
        case 200..<300: self = .done
        case 500...:
            let outcome = (try? JSONDecoder().decode(Problem.self, from: body))?.outcome
            self = outcome == "notApplied" ? .notApplied : .unknown
        default: self = .refused
        }
    }

    /// The outcome of a call without an answer.
    package init(_ failure: Call.Failure) {
        switch failure {
        case .notConnected: self = .notApplied
        case .system(let errno):
            self = [ECONNREFUSED, EHOSTUNREACH, ENETUNREACH].contains(errno) ? .notApplied : .unknown
        case .other: self = .unknown
        }
    }
}
