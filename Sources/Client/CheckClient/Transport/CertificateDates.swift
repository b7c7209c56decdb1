import API
import AsyncHTTPClient
import Foundation
import NIOCore
import NIOSSL
import Values

/// The period in which a node's certificate is valid.
///
/// TLS reports a certificate outside its period like one of another authority, but the remedy is a different one.
struct CertificateDates: Error {
    private let start: Date
    private let end: Date

    /// Why the node's certificate is not valid by this machine's clock; `nil` if it is, or if the node shows none. The
    /// connection is closed after the handshake, so nothing is sent.
    static func fault(at route: NodeRoute) async -> String? {
        var configuration: HTTPClient.Configuration = route.connections.configuration
        var unverified: TLSConfiguration = .makeClientConfiguration()
        unverified.certificateVerification = .none
        configuration.tlsConfiguration = unverified
        configuration.http1_1ConnectionDebugInitializer = { channel in
            channel.eventLoop.makeCompletedFuture {
                channel.eventLoop.execute { channel.close(promise: nil) }
                let tls: NIOSSLHandler = try channel.pipeline.syncOperations.handler(type: NIOSSLHandler.self)
                guard let shown = tls.peerCertificate else { throw NIOSSLError.noCertificateToValidate }
                throw CertificateDates(
                    start: Date(timeIntervalSince1970: Double(shown.notValidBefore)),
                    end: Date(timeIntervalSince1970: Double(shown.notValidAfter)))
            }
        }
        let request = HTTPClientRequest(url: route.alias?.url ?? route.node.description)
        do {
            _ = try await Connections(configuration, on: route.connections.group).use {
                try await $0.http.execute(request, timeout: .seconds(Int64(Limits.attemptSeconds)))
            }
            return nil
        } catch {
            return (error as? CertificateDates)?.fault(on: Date()).map { "\(route.node): \($0)" }
        }
    }

    private func fault(on now: Date) -> String? {
        guard now < start || now > end else { return nil }
        return
            "it is valid from \(Self.text(start)) to \(Self.text(end)), but this machine's clock says \(Self.text(now))"
    }

    private static func text(_ date: Date) -> String {
        String(Timestamp(date).text.prefix(16)).replacing("T", with: " ") + " UTC"
    }
}
