import Cryptography
import Files
import Foundation

import enum Values.CommonLimits

/// What `dmcheck invite create` prints: `https://HOST:PORT/volunteer#invite=CODE,ca=FINGERPRINT,node=HOST:PORT,...`.
///
/// Unknown fields are ignored. Errors never repeat the link, because the invite is a secret.
package struct InviteLink: Hashable, Sendable {
    package let nodes: [NodeAddress]
    package let invite: String
    /// SHA-256 of the authority's certificate (DER) in lower-case hex. `nil` for plain HTTP, which is for loopback only,
    /// and for `ca=public`: a proxy whose certificate the system trusts.
    package let fingerprint: String?

    /// - Throws: ``ClientError/badInput(_:)`` if the text is not a whole link.
    package init(_ text: String) throws(ClientError) {
        func invalid(_ reason: String) -> ClientError {
            .badInput("the invite link \(reason); copy the whole line that dmcheck invite create prints")
        }
        guard text.utf8.count <= CommonLimits.inviteLinkBytes else { throw invalid("is too long") }
        let halves = text.trimmingCharacters(in: .whitespacesAndNewlines).components(separatedBy: "/volunteer#")
        guard halves.count == 2, let scheme = ["https://", "http://"].first(where: { halves[0].hasPrefix($0) }) else {
            throw invalid("does not have the form https://HOST:PORT/volunteer#invite=...")
        }
        let fields = (halves[1].removingPercentEncoding ?? "").split(separator: ",")
        func values(_ name: String) -> [String] {
            fields.filter { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
        }
        guard let invite = values("invite").first, !invite.isEmpty else { throw invalid("has no invite") }
        guard !halves[0].contains(","),
            let nodes = try? NodeAddress.list([halves[0]] + values("node").map { scheme + $0 })
        else { throw invalid("has an invalid address") }
        self.invite = invite
        self.nodes = nodes
        if scheme == "http://" {
            guard nodes.allSatisfy(\.isLoopback), values("ca").isEmpty else { throw invalid("must start with https") }
            fingerprint = nil
        } else if values("ca") == ["public"] {
            fingerprint = nil
        } else {
            guard let digits = values("ca").first?.lowercased(), digits.utf8.count == 64,
                digits.allSatisfy({ $0.isASCII && $0.isHexDigit })
            else { throw invalid("has no complete fingerprint") }
            fingerprint = digits
        }
    }

    /// The invite in `text`, which is a link or the invite itself.
    package static func invite(in text: String) -> String { (try? InviteLink(text))?.invite ?? text }

    /// Downloads the certificate that has the link's fingerprint, or its successor's, to `file`. The requests carry no secret.
    ///
    /// An existing file is kept: ``AuthorityUpdate`` may have replaced its authority with a newer one.
    ///
    /// It keeps trying while an address accepts connections and closes them, as a balancer does whose node is down.
    ///
    /// - Parameter patience: for how many seconds it keeps trying while something other than a node answers, such as a
    ///   proxy with 404.
    /// - Throws: ``ClientError/badInput(_:)`` if no node has that certificate, or the file cannot be written.
    package func saveAuthority(
        to file: String, proxies: ProxySettings, silent: SilentNodes, patience: Double = Limits.restartSeconds
    ) async throws(ClientError) {
        guard !FileManager.default.fileExists(atPath: file) else { return }
        var pause: Double = Limits.firstPauseSeconds
        var nextWord: ContinuousClock.Instant = .now
        var deadline: ContinuousClock.Instant = .now + .seconds(patience)
        while let obstacle = try await tryToSaveAuthority(to: file, proxies: proxies, silent: silent) {
            if obstacle.isTemporary {
                deadline = .now + .seconds(patience)
            } else if deadline <= .now {
                throw Self.noAnswer(obstacle.reason)
            }
            if nextWord <= .now {
                nextWord = .now + .seconds(2 * silent.seconds)
                silent.tell("no node of the invite link answers (\(obstacle.reason)); trying again")
            }
            guard (try? await Task.sleep(for: .seconds(pause))) != nil else { throw .cancelled }
            pause = min(2 * pause, Limits.longestPauseSeconds)
        }
    }

    private static func noAnswer(_ reason: String) -> ClientError {
        .badInput("no node of the invite link answers (\(reason)); try again later, or ask the operator")
    }

    /// Asks each node once. Returns `nil` after success, or else what has answered in the place of a node. `isTemporary`
    /// means that the answer says so, or that the connection was closed.
    private func tryToSaveAuthority(to file: String, proxies: ProxySettings, silent: SilentNodes)
        async throws(ClientError) -> (reason: String, isTemporary: Bool)?
    {
        var failure = ""
        var closing: String?
        var otherAnswer: String?
        var hasMismatch = false
        for node in nodes {
            let authority: Authority
            do {
                authority = try await AuthorityUpdate.fetch(from: node, proxies: proxies)
            } catch let refusal as AttemptError {
                let reason = "\(node): \(refusal.error.cause)"
                if refusal.failure == nil || refusal.failure == .notANode {
                    otherAnswer = reason
                } else {
                    closing = reason
                }
                continue
            } catch is DecodingError {
                otherAnswer = "\(node): unexpected answer"
                continue
            } catch {
                failure = "\(node): \(AttemptError.reason(error))"
                switch NetworkFault(error) {
                case .silence: silent.insert(node, isOnNewConnection: true, hasOthers: nodes.count > 1)
                case .closed: closing = failure
                case nil: break
                }
                continue
            }
            guard let certificate = authority.certificate(following: fingerprint) else {
                hasMismatch = true
                continue
            }
            do {
                // Only the verified certificate is written. The answer may hold others.
                try OpenFile<DiskError>.replace(file, with: Array(certificate.pem.utf8), mode: 0o666)
                return nil
            } catch {
                throw .badInput("cannot write \(file); check that its folder exists and has space")
            }
        }
        guard hasMismatch else {
            if let closing { return (closing, true) }
            if let otherAnswer { return (otherAnswer, false) }
            throw Self.noAnswer(failure)
        }
        throw .badInput(
            "the invite was not sent, because the cluster's authority does not have the link's fingerprint (the link is "
                + "out of date, or somebody else answers at its address); ask the operator for a new link")
    }
}
