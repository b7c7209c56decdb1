import Synchronization

/// Assertions that a simulation evaluates in every kind of build.
///
/// An optimised build leaves `assert` out, and the tests run in such a build. A `precondition` would let the shipped program
/// crash.
@usableFromInline package enum Invariant {
    private final class Violations: Sendable {
        let names: Mutex<[String]> = Mutex([])
    }

    /// Whether anybody in this process has asked for violations. Until then, a check costs only the reading of this flag.
    @usableFromInline static let isObserved: Atomic<Bool> = Atomic(false)
    private static let current: TaskLocal<Violations?> = TaskLocal(wrappedValue: nil)

    /// Like `assert`, except within ``violations(during:)``.
    @inlinable @inline(__always)
    package static func check(_ holds: @autoclosure () -> Bool, _ name: StaticString) {
        guard isObserved.load(ordering: .relaxed) else { return assert(holds(), name.description) }
        if !holds() { noteViolation(of: name) }
    }

    /// Runs `body`, and returns the names of the checks that failed in it.
    package static func violations(during body: () throws -> Void) rethrows -> [String] {
        isObserved.store(true, ordering: .relaxed)
        let found = Violations()
        try current.withValue(found, operation: body)
        return found.names.withLock { $0 }
    }

    @usableFromInline
    static func noteViolation(of name: StaticString) {
        guard let found = current.get() else { return assertionFailure(name.description) }
        found.names.withLock { $0.append(name.description) }
    }
}
