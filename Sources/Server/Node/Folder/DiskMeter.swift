import Coordinator
import Foundation
import Routes

/// Tells the coordinator how much space the node's logs, shards and snapshots take, and how busy they are.
struct DiskMeter: Sendable {
    /// About as often as the Cluster page is read again.
    private static let interval: Duration = .seconds(5)
    /// The unit of `st_blocks`.
    private static let blockBytes: Int = 512

    let folder: DataFolder
    let host: CoordinatorHost
    let observer: RuntimeObserver

    /// Runs until the task is cancelled.
    func run() async {
        let began = ContinuousClock.now
        var meter = LoadMeter()
        repeat {
            // A disk that hangs must not hold a thread of the cooperative pool.
            let bytes: Int = await withCheckedContinuation { continuation in
                DispatchQueue.global().async { continuation.resume(returning: measure()) }
            }
            let load = meter.load(after: observer.storeFigures, at: (ContinuousClock.now - began).milliseconds)
            host.post(.diskMeasured(bytes: bytes, load: load))
        } while (try? await Task.sleep(for: Self.interval)) != nil
    }

    /// A file that is deleted meanwhile counts as empty.
    private func measure() -> Int {
        var bytes: Int = 0
        for path in [folder.path, folder.shards, folder.transfers] {
            for name in (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? [] {
                var file: stat = stat()
                if lstat("\(path)/\(name)", &file) == 0 { bytes += Int(file.st_blocks) * Self.blockBytes }
            }
        }
        return bytes
    }
}
