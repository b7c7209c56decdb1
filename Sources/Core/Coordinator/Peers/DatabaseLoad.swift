import Coding

/// What a node's database has done in a recent period. It is only reported, and decides nothing.
package struct DatabaseLoad: Hashable, Sendable, NumberedRecord {
    /// The length of the period.
    package var milliseconds: UInt64
    package var statements: UInt64
    /// Rows written, changed and deleted.
    package var rows: UInt64
    package var bytesWritten: UInt64
    package var fsyncs: UInt64

    package init(milliseconds: UInt64, statements: UInt64, rows: UInt64, bytesWritten: UInt64, fsyncs: UInt64) {
        self.milliseconds = milliseconds
        self.statements = statements
        self.rows = rows
        self.bytesWritten = bytesWritten
        self.fsyncs = fsyncs
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        let load = try Self(
            milliseconds: coder.field(1, \.milliseconds), statements: coder.field(2, \.statements),
            rows: coder.field(3, \.rows), bytesWritten: coder.field(4, \.bytesWritten), fsyncs: coder.field(5, \.fsyncs)
        )
        try coder.require(load.milliseconds > 0, "period")
        return load
    }
}
