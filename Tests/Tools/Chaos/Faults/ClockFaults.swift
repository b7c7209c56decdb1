import ChaosChecker
import Foundation
import LocalCluster
import NIOSSL
import SeededRandom

extension Injector {
    /// Moves one node's wall clock ahead or back, then corrects it. The others outvote it, so it must do no harm.
    func moveClock(
        _ step: Schedule.Step, of name: String, _ random: inout SplitMix64, _ tell: (String) -> Void
    ) async throws -> String {
        guard let clocks = tools.clocks else { return "" }
        await undoActions.add("the clock of \(name)") { try clocks.set(name, ahead: 0) }
        let sign: Double = random.happens(50) ? 1 : -1
        var parts: [String] = []
        if step.kind == .clockJump {
            let jump = sign * random.seconds(Limits.jumpSeconds)
            tell("the clock of \(name) jumps by \(tenths(jump)) s, for \(tenths(step.seconds)) s")
            try clocks.set(name, ahead: jump)
            parts.append(await expectNoLeader(name, within: max(step.seconds, Limits.skewSeconds)))
            // How long the fault lasts.
            try await Task.sleep(for: .seconds(step.seconds))
        } else {
            let rate = sign * random.seconds(Limits.driftRate)
            tell("the clock of \(name) drifts by \(tenths(rate)) s a second, for \(tenths(step.seconds)) s")
            let began = ContinuousClock.now
            while case let passed = (ContinuousClock.now - began) / .seconds(1), passed < step.seconds {
                try clocks.set(name, ahead: rate * passed)
                try await Task.sleep(for: .seconds(Limits.driftStepSeconds))
            }
        }
        try clocks.set(name, ahead: 0)
        parts.append(await back([name]))
        return parts.joined(separator: "; ")
    }

    /// Gives some or all clocks the same large error, and then corrects them while the nodes run.
    func moveClocks(
        _ step: Schedule.Step, among running: [String], _ random: inout SplitMix64, _ tell: (String) -> Void
    ) async throws -> String {
        guard let clocks = tools.clocks else { return "" }
        let spared: Int = step.kind == .someClocks ? (1..<running.count).randomElement(using: &random) ?? 0 : 0
        let names: [String] = running.shuffled(using: &random).dropFirst(spared).sorted()
        let isAhead: Bool = [.clocksAhead: true, .clocksBehind: false][step.kind] ?? random.happens(50)
        let size = Limits.clockErrors[Int.random(in: Limits.clockErrors.indices, using: &random)]
        let error: Double = isAhead ? size.seconds : -size.seconds
        let restarted: [String] = step.kind == .clocksAtStart ? names : []
        tell(
            "the time at \(names.joined(separator: ", ")) is \(size.text) \(isAhead ? "ahead" : "behind"), "
                + "for \(tenths(step.seconds)) s\(restarted.isEmpty ? "" : " after kill -9 and a start")")
        journal.noteClockError(error)
        crawl.noteWrongTimes(WrongClocks.readings(from: Date().timeIntervalSince1970, error: error))
        await undoActions.add("the wrong clocks") { for name in names { try clocks.set(name, ahead: 0) } }
        for name in restarted { await cluster.kill(name) }
        for name in names { try clocks.set(name, ahead: error) }
        for name in restarted { try await cluster.start(name) }
        // Nothing waits for a restarted node to be ready, because that is only promised once its clock is right.
        try await Task.sleep(for: .seconds(step.seconds + (restarted.isEmpty ? 0 : Limits.blindStartSeconds)))
        for name in names { try clocks.set(name, ahead: 0) }
        return "the clocks are right again"
    }

    /// Waits until every shard has granted a lease with the true time. Shards are drawn at random, so one that has not
    /// is no incident. If it is stuck, the checker finds its wrong times or unfinished tasks.
    func expectTrueTime(at names: [String]) async -> String {
        let corrected: Double = Date().timeIntervalSince1970
        var working: Set<String> = []
        _ = await poll(within: .seconds(Limits.clockHealingSeconds), every: .milliseconds(200)) {
            working = WrongClocks.shardsWithTrueTime(in: recorder.all, since: corrected + Limits.clockNewsSeconds)
            return working.count == cluster.shards
        }
        let took: String = tenths(Date().timeIntervalSince1970 - corrected)
        if working.isEmpty {
            await cluster.incident("no lease had the true time \(took) s after the clocks were right")
        }
        return "\(working.count) of \(cluster.shards) shards granted with the true time within \(took) s; "
            + (await back(names))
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

    /// Sets the node's clock ahead until its certificate is due or expired, and then corrects it. The certificate
    /// must become valid by each clock. A renewed one also spans the lifetime of the old one, so it may fit both.
    func ageCertificate(of name: String, days: Int, _ seconds: Double) async throws -> String {
        guard let clocks = tools.clocks, let node = await cluster.nodes[name] else { return "" }
        await undoActions.add("the clock of \(name)") {
            await cluster.kill(name)
            try clocks.set(name, ahead: 0)
        }
        _ = await cluster.stop(name)
        try clocks.set(name, ahead: 86400 * Double(days))
        try await cluster.start(name)
        var parts = [await expectValidCertificate(of: node, by: Double(days))]
        // Let the node run with the new certificate.
        try await Task.sleep(for: .seconds(seconds))
        await cluster.kill(name)
        try clocks.set(name, ahead: 0)
        try await cluster.start(name)
        parts.append("with the right clock " + (await expectValidCertificate(of: node, by: 0)))
        parts.append(await back([name]))
        return parts.joined(separator: "; ")
    }

    /// Waits until the certificate is valid and not due according to a clock that is `days` ahead.
    private func expectValidCertificate(of node: Node, by days: Double) async -> String {
        let began = ContinuousClock.now
        while ContinuousClock.now - began < .seconds(Limits.renewalSeconds) {
            // The file is replaced atomically, so it always exists.
            if let certificate = try? NIOSSLCertificate.fromPEMFile("\(node.data)/certs/node.pem").first {
                let now: Double = Date().timeIntervalSince1970 + 86400 * days
                let daysLeft: Double = (Double(certificate.notValidAfter) - now) / 86400
                if Double(certificate.notValidBefore) <= now, daysLeft > Limits.dueDays {
                    return "valid after \(tenths((ContinuousClock.now - began) / .seconds(1))) s"
                }
            }
            try? await Task.sleep(for: .milliseconds(100))
        }
        await cluster.incident("\(node.name) did not renew its certificate in \(Int(Limits.renewalSeconds)) s")
        return "not renewed"
    }
}
