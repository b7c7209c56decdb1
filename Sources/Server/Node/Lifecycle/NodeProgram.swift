import FoundationEssentials
import Logging
import Values

#if PlantedFaults
    import PlantedFaults
#endif

/// The program `dmcheck start`.
package enum NodeProgram {
    /// Runs a node until a ``StopSignal`` arrives. It then rejects new requests, finishes pending ones and returns.
    ///
    /// - Parameter whenServing: gets the node once it listens. If it throws, the node stops.
    /// - Throws: an error whose `description` is the line to print.
    package static func run(
        _ configuration: NodeConfiguration, logger: Logger, whenServing: (RunningNode) async throws -> Void = { _ in }
    ) async throws {
        #if PlantedFaults
            var configuration = configuration
            if let fault = try PlantedFault.named(in: ProcessInfo.processInfo.environment) {
                configuration.rules = fault
            }
        #endif
        PrivateFile.makePrivateByDefault()
        if configuration.insecureHTTP, !configuration.http.isLoopback {
            throw StartError(
                "--insecure-http is refused on \(configuration.http.host)",
                remedy: "plain HTTP is served on loopback only; leave the option out or listen on 127.0.0.1")
        }
        let limits = ProcessLimits.prepare()
        let folder = DataFolder(path: configuration.dataFolder)
        try folder.becomeUser()
        let repair = LogRepair(configuration: configuration, folder: folder, logger: logger)
        let isRepairing: Bool = (try? repair.pendingDamage) != nil
        let node: RunningNode
        do {
            node = try await RunningNode.start(
                configuration, logger: logger, handlesSignals: true,
                crashAt: ProcessInfo.processInfo.environment["DMCHECK_CRASH_AT"], process: limits)
        } catch {
            // If the log that a repair has just created is damaged too, do not repair it again.
            if !isRepairing { repair.restart(after: error) }
            throw error
        }
        do { try await whenServing(node) } catch {
            try await node.stop()
            throw error
        }
        do { try await node.run() } catch {
            repair.restart(after: error)
            throw error
        }
    }
}

extension HostPort {
    /// Whether only this machine can reach it.
    package var isLoopback: Bool { InternetAddress.isLoopback(host: host) }
}
