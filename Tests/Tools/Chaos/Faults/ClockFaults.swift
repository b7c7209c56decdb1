import ChaosChecker
import Foundation
import LocalCluster
import NIOSSL
import SeededRandom

extension Injector {
    /// Sets one node's wall clock ahead, then corrects it. The clock is never set behind: libfaketime would then delay
    /// all absolute timers, even monotonic ones, which a real clock fault does not do.
    func moveClock(
        _ step: Schedule.Step, of name: String, _ random: inout SplitMix64, _ tell: (String) -> Void
    ) async throws -> String {
        guard let clocks = tools.clocks, let folder = await cluster.nodes[name]?.folder else { return "" }
        let file = "\(folder)/clock"
        await undoActions.add("the clock of \(name)") { await kill(name, forgetting: clocks) }
        try clocks.set(file, ahead: 0)
        _ = await cluster.stop(name)
        try await cluster.start(name, through: clocks.entry(file))
        var parts = [await back([name])]
        if step.kind == .clockJump {
            let jump = random.seconds(Limits.jumpSeconds)
            tell("the clock of \(name) jumps by \(tenths(jump)) s, for \(tenths(step.seconds)) s")
            try clocks.set(file, ahead: jump)
            parts.append(await expectNoLeader(name, within: max(step.seconds, Limits.skewSeconds)))
            // How long the fault lasts.
            try await Task.sleep(for: .seconds(step.seconds))
        } else {
            let rate = random.seconds(Limits.driftRate)
            tell("the clock of \(name) gains \(tenths(rate)) s a second, for \(tenths(step.seconds)) s")
            let began = ContinuousClock.now
            while case let passed = (ContinuousClock.now - began) / .seconds(1), passed < step.seconds {
                try clocks.set(file, ahead: rate * passed)
                // The clock drifts in steps. Each step rewrites its file.
                try await Task.sleep(for: .seconds(Limits.clockFileSeconds))
            }
        }
        try clocks.set(file, ahead: 0)
        await stop(name, forgetting: clocks)
        try await cluster.start(name)
        parts.append(await back([name]))
        return parts.joined(separator: "; ")
    }

    private func stop(_ name: String, forgetting clocks: FakeClocks) async {
        let process = await cluster.nodes[name]?.child?.identifier
        _ = await cluster.stop(name)
        if let process { clocks.forget(process) }
    }

    private func kill(_ name: String, forgetting clocks: FakeClocks) async {
        let process = await cluster.nodes[name]?.child?.identifier
        await cluster.kill(name)
        if let process { clocks.forget(process) }
    }

    /// A node with a large clock skew must lead nothing, and the skew must be reported.
    private func expectNoLeader(_ name: String, within seconds: Double) async -> String {
        let began = ContinuousClock.now
        while ContinuousClock.now - began < .seconds(seconds) {
            let member = await operate.view()?.members.first { $0.name == name }
            if let member, member.leaders == 0, abs(member.clockOffsetSeconds) > 1 {
                return "gave up leadership after \(tenths((ContinuousClock.now - began) / .seconds(1))) s"
            }
            // Other nodes learn of the change with a delay.
            try? await Task.sleep(for: .milliseconds(200))
        }
        await cluster.incident(
            "\(name) still led, or its skew was not reported, \(Int(seconds)) s after its clock jumped")
        return "still led"
    }

    /// Sets the node's clock ahead until its certificate is due or expired, and expects a renewal. Then corrects the
    /// clock. The new certificate is now not yet valid, so the node must renew it again.
    func ageCertificate(of name: String, days: Int, _ seconds: Double) async throws -> String {
        guard let clocks = tools.clocks, let node = await cluster.nodes[name] else { return "" }
        let file = "\(node.folder)/clock"
        await undoActions.add("the clock of \(name)") { await kill(name, forgetting: clocks) }
        try clocks.set(file, ahead: 86400 * Double(days))
        _ = await cluster.stop(name)
        try await cluster.start(name, through: clocks.entry(file))
        var parts = [await expectRenewal(of: node, by: Double(days))]
        // Let the node run with the new certificate.
        try await Task.sleep(for: .seconds(seconds))
        // No graceful stop here. If the clock is ahead by more than the machine's uptime, libfaketime computes negative
        // timer values, which the kernel refuses. A node without timers may never exit.
        await kill(name, forgetting: clocks)
        try await cluster.start(name)
        parts.append("with the right clock " + (await expectRenewal(of: node, by: 0)))
        parts.append(try await restart(name))
        return parts.joined(separator: "; ")
    }

    /// Waits until the certificate is new according to a clock that is `days` ahead.
    private func expectRenewal(of node: Node, by days: Double) async -> String {
        let began = ContinuousClock.now
        while ContinuousClock.now - began < .seconds(Limits.renewalSeconds) {
            // The file is replaced atomically, so it always exists.
            if let certificate = try? NIOSSLCertificate.fromPEMFile("\(node.data)/certs/node.pem").first {
                let left = (Double(certificate.notValidAfter) - Date().timeIntervalSince1970) / 86400 - days
                if Limits.renewedDays.contains(left) {
                    return "renewed after \(tenths((ContinuousClock.now - began) / .seconds(1))) s"
                }
            }
            try? await Task.sleep(for: .milliseconds(100))
        }
        await cluster.incident("\(node.name) did not renew its certificate in \(Int(Limits.renewalSeconds)) s")
        return "not renewed"
    }
}
