/// Actions that undo the active faults if the injector fails or is stopped. They may stop processes, but never start
/// one.
actor Remedies {
    private var inForce: [(name: String, undo: @Sendable () async throws -> Void)] = []

    func add(_ name: String, _ undo: @escaping @Sendable () async throws -> Void) { inForce.append((name, undo)) }

    /// All of it was undone.
    func forget() { inForce = [] }

    /// Undoes the active faults in reverse order. Returns a line for each failure.
    func apply() async -> [String] {
        var complaints: [String] = []
        while let (name, undo) = inForce.popLast() {
            do {
                try await undo()
            } catch {
                complaints.append("\(name) could not be undone: \(error)")
            }
        }
        return complaints
    }
}
