import NIOCore

/// Makes up a volunteer's results. They depend only on the user, so all volunteers agree.
struct Checker: Sendable {
    let service: String
    /// Writes the members of a result that follow `screenName`, each after a comma.
    let write: @Sendable (_ name: UnsafeRawBufferPointer, _ body: inout ByteBuffer) -> Void

    static let verdicts = Checker(service: "dmcheck") { name, body in
        switch name[0] % 6 {
        case 0: body.writeStaticString(#","verdict":"dm""#)
        case 1: body.writeStaticString(#","verdict":"protected""#)
        case 2: body.writeStaticString(#","verdict":"unknown""#)
        default: body.writeStaticString(#","verdict":"non_dm""#)
        }
    }

    /// The same verdict, for Redis.
    static func verdict(forInitial letter: UInt8) -> StaticString {
        switch letter % 6 {
        case 0: "dm"
        case 1: "protected"
        case 2: "unknown"
        default: "non_dm"
        }
    }
}
