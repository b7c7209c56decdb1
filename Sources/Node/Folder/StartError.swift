/// Why a node does not start: what is wrong, and what to do about it, in one line.
package struct StartError: Error, CustomStringConvertible, Sendable {
    /// What is wrong.
    package let problem: String
    /// What to do about it.
    package let remedy: String

    /// Creates an error from a problem and its remedy.
    package init(_ problem: String, remedy: String) {
        self.problem = problem
        self.remedy = remedy
    }

    /// The message to print.
    package var description: String { "\(problem): \(remedy)" }
}
