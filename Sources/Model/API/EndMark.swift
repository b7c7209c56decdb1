/// Lets a client tell a whole stream from one that broke off, whatever stands between it and the node.
///
/// A proxy that speaks HTTP/1.0 takes the death of a node for the end of its answer. So a client sends a random text in
/// this field. The node repeats the field, and appends the text to the body once that is whole.
package enum EndMark {
    package static let field: String = "Dmcheck-End-Mark"

    package static func isValid(_ mark: String) -> Bool {
        (16...64).contains(mark.utf8.count) && mark.utf8.allSatisfy { (0x21...0x7E).contains($0) }
    }
}
