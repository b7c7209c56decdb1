import Node
import Testing

@Suite("The marker of a damaged log")
struct DamageMarkerTests {
    static let unfinished: String = "node.db-wal: it has lost transactions, and its recovery is not complete"
    static let lines: [(line: String, state: DamageMarker.State)] = [
        (unfinished, .unfinishedRecovery), ("/data/" + unfinished, .unfinishedRecovery),
        ("/data/node.db-sums: a checksum is damaged", .damagedChecksums),
        ("/data/node.db-wal: it has lost transactions", .damagedLog), ("", .damagedLog),
    ]

    @Test("the lines of earlier releases are read", arguments: lines)
    func reading(line: String, state: DamageMarker.State) { #expect(DamageMarker(line: line).state == state) }

    @Test("an unfinished recovery is written as earlier releases read it")
    func writing() { #expect(DamageMarker.unfinishedRecovery.description == Self.unfinished) }
}
