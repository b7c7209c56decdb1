/// The formats in which a table is written.
package enum TableFormat: String, CaseIterable, Sendable { case csv, tsv, ndjson, xlsx }

/// The formats in which a graph is written. Only GraphML has nodes; the others are lists of edges.
package enum GraphFormat: String, CaseIterable, Sendable { case graphml, csv, ndjson, html }
