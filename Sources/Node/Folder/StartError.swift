/// Why a node does not start: what is wrong, and what to do about it, in one line.
public struct StartError: Error, CustomStringConvertible, Sendable {
    /// What is wrong.
    public let problem: String
    /// What to do about it.
    public let remedy: String

    /// Creates an error from a problem and its remedy.
    public init(_ problem: String, remedy: String) {
        self.problem = problem
        self.remedy = remedy
    }

    /// The message to print.
    public var description: String { "\(problem): \(remedy)" }
}
