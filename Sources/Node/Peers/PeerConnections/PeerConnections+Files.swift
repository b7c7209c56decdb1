import HashRing
import NIOCore

extension PeerConnections {
    /// Accepts an incoming file transfer, or answers `busy`.
    func takeFile(_ node: NodeID, _ channel: any Channel) throws {
        guard filesIn < PeerLimits.filesAtOnce else {
            channel.writeAndFlush(FileAnswer.busy.framed).whenComplete { _ in channel.close(promise: nil) }
            return
        }
        try FileStallHandler.watch(channel, limits)
        let wrapped = try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
        filesIn += 1
        jobQueue.yield(.file(wrapped, from: node))
    }

    func endIncomingFile() { filesIn -= 1 }

    /// Takes a slot for an outgoing transfer. On success, call ``endOutgoingFile()`` afterwards.
    func beginOutgoingFile() -> Bool {
        guard !isStopped, filesOut < PeerLimits.filesAtOnce else { return false }
        filesOut += 1
        return true
    }

    func endOutgoingFile() { filesOut -= 1 }
}
