import Coding

/// The few clients that a listing wants, among many that have only registered. A number is never reused.
package enum ClientFilter: UInt8, Hashable, Sendable, CodedByProxy {
    /// Throttled or quarantined, also if they have unregistered since.
    case sanctioned = 1
    /// Their results have been compared with those of others.
    case compared = 2

    package func includes(_ client: ClientRecord) -> Bool {
        switch self {
        case .sanctioned: client.state == .throttled || client.state == .quarantined || client.reason != nil
        case .compared: client.reliability?.partners.isEmpty == false
        }
    }
}
