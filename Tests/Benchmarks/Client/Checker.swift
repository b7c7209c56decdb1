import NIOCore

/// Makes up a volunteer's results. They depend only on the user, so all volunteers agree.
struct Checker: Sendable {
    let service: String
    /// Writes the members of a result that follow `screenName`.
    let write: @Sendable (_ name: UnsafeRawBufferPointer, _ body: inout ByteBuffer) -> Void

    static let verdicts = Checker(service: "dmcheck") { name, body in
        body.writeStaticString(#""verdict":""#)
        body.writeStaticString(verdict(forInitial: name[0]))
        body.writeStaticString("\"")
    }

    static func verdict(forInitial letter: UInt8) -> StaticString {
        switch letter % 6 {
        case 0: "dm"
        case 1: "protected"
        case 2: "unknown"
        default: "non_dm"
        }
    }
}
