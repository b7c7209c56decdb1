import NIOCore

/// Sends an empty frame every ``PeerLimits/ping``, and closes the link if nothing arrives for ``PeerLimits/silence``.
///
/// It sits between TLS and the frame decoder, so part of a large frame also counts as activity. Silence is counted in
/// timer ticks, not by the clock. After a pause of this process, pending input is therefore read before a timeout.
final class KeepAliveHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// Timer ticks per timeout. More ticks make the timeout more precise.
    private static let beatsPerSilence = 6

    private let limits: PeerLimits
    private var beat: Scheduled<Void>?
    private var silentBeats = 0
    private var sincePing = TimeAmount.zero

    init(limits: PeerLimits) {
        self.limits = limits
    }

    func handlerAdded(context: ChannelHandlerContext) {
        wait(context)
    }

    private func wait(_ context: ChannelHandlerContext) {
        let interval = TimeAmount.nanoseconds(limits.silence.nanoseconds / Int64(Self.beatsPerSilence))
        beat = context.eventLoop.assumeIsolated().scheduleTask(in: interval) { self.passed(interval, context) }
    }

    func handlerRemoved(context: ChannelHandlerContext) { stop() }

    func channelInactive(context: ChannelHandlerContext) {
        stop()
        context.fireChannelInactive()
    }

    private func stop() {
        beat?.cancel()
        beat = nil
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        silentBeats = 0
        context.fireChannelRead(data)
    }

    private func passed(_ interval: TimeAmount, _ context: ChannelHandlerContext) {
        // The timer still fires if it was cancelled in the tick in which it was due.
        guard beat != nil else { return }
        silentBeats += 1
        wait(context)
        guard silentBeats <= Self.beatsPerSilence else {
            stop()
            return context.channel.abort()
        }
        sincePing = sincePing + interval
        guard sincePing >= limits.ping else { return }
        sincePing = .zero
        // A keep-alive is unnecessary while the write buffer is full.
        if context.channel.isWritable { context.writeAndFlush(wrapOutboundOut(.frame([])), promise: nil) }
    }
}
