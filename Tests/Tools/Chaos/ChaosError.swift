/// A failure of the run itself, not of the system under test.
package enum ChaosError: Error, CustomStringConvertible {
    case notSettled(String)
    case unknownFaults([String])
    case folderExists(String)
    case noAddress(node: Int, String)
    case noFaults(String)
    case nothingPermitted([String])
    case nothingToOverlap
    case failed(String, String)
    case noNodeRuns
    case unreadable(String, String)
    case stopped

    package var description: String {
        switch self {
        case .notSettled(let what): "\(what) in time"
        case .unknownFaults(let names):
            "no such faults: \(names.joined(separator: ", ")); there are "
                + (FaultKind.allCases.map(\.rawValue) + FaultKind.families.keys.sorted()).joined(separator: ", ")
        case .noAddress(let node, let why): "no address for n\(node): \(why)"
        case .noFaults(let list): "'\(list)' names no faults, so the run would test nothing"
        case .nothingPermitted(let skipReasons):
            "this machine permits none of these faults, so the run would test nothing; "
                + skipReasons.joined(separator: "; ")
        case .nothingToOverlap:
            "overlap needs faults of two of these groups: "
                + FaultKind.Layer.allCases.map { layer in
                    FaultKind.allCases.filter { $0.layer == layer }.map(\.rawValue).joined(separator: ", ")
                }.joined(separator: "; ")
        case .failed(let what, let why): "\(what) failed: \(why)"
        case .noNodeRuns: "no node is running, so no fault can be injected"
        case .folderExists(let folder): "\(folder) exists; name another with --dir"
        case .unreadable(let file, let why): "cannot read \(file): \(why)"
        case .stopped: "the run was stopped"
        }
    }
}
