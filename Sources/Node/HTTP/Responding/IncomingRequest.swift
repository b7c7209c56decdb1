import HummingbirdCore

/// Hummingbird's request type. Plain `Request` is a request to the coordinator.
typealias IncomingRequest = HummingbirdCore.Request
