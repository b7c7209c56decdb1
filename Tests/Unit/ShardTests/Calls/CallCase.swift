/// The cases of an enumeration whose cases carry values, so that a test can go through all of them.
///
/// A conformance maps values to cases and cases to samples, both by a `switch` without a default. After a case is
/// added, the tests do not compile until it has samples.
protocol CallCase: CaseIterable, Hashable {
    associatedtype Value: Hashable
    init(_ value: Value)
    var samples: [Value] { get }
}

extension CallCase {
    static var allSamples: [Value] { allCases.flatMap(\.samples) }
}
