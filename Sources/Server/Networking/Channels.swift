import Foundation
import Logging
import NIOCore
import NIOSSL

/// Pauses a listening socket for a second, with a warning, when file descriptors or memory run out. New connections
/// wait in the kernel's backlog.
///
/// Without it NIO retries at once, and one pending connection keeps a processor busy.
package final class AcceptingPause: ChannelDuplexHandler {
    package typealias InboundIn = any Channel
    package typealias InboundOut = any Channel
    package typealias OutboundIn = Never
    package typealias OutboundOut = Never

    private static let pause = TimeAmount.seconds(1)
    /// The warning is logged once per this many pauses.
    private static let pausesPerMinute = 60

    private let option: String
    private let logger: Logger
    private var isPaused = false
    private var pauses = 0

    /// - Parameter option: the command-line option of the port, for the log.
    package init(option: String, logger: Logger) {
        self.option = option
        self.logger = logger
    }

    package func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? IOError, [EMFILE, ENFILE, ENOBUFS, ENOMEM].contains(error.errnoCode) else {
            return context.fireErrorCaught(error)
        }
        guard !isPaused else { return }
        isPaused = true
        if pauses % Self.pausesPerMinute == 0 {
            logger.warning(
                "out of file descriptors: not accepting connections for a moment",
                metadata: ["port": "\(option)", "error": "\(error)"])
        }
        pauses += 1
        // Turning autoRead from on to off stops the event loop from polling the socket. An error alone does not.
        let options = context.channel.syncOptions
        let readsByItself = (try? options?.getOption(.autoRead)) ?? false
        if !readsByItself { try? options?.setOption(.autoRead, value: true) }
        try? options?.setOption(.autoRead, value: false)
        context.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) {
            self.isPaused = false
            guard context.channel.isActive else { return }
            if readsByItself { try? options?.setOption(.autoRead, value: true) }
            context.read()
        }
    }

    package func read(context: ChannelHandlerContext) {
        if !isPaused { context.read() }
    }
}

extension Channel {
    /// Closes the connection without the TLS shutdown, which can wait seconds for an unresponsive peer. Length prefixes
    /// still reveal a truncated frame.
    ///
    /// It runs in the next event loop tick, because the caller may be in the middle of a TLS record.
    package func abort() {
        eventLoop.execute {
            if let tls = try? self.pipeline.syncOperations.context(handlerType: NIOSSLHandler.self) {
                tls.close(mode: .all, promise: nil)
            } else {
                self.close(mode: .all, promise: nil)
            }
        }
    }
}

/// Runs tasks on an event loop, so that a request is read, handled and answered on one thread.
package final class EventLoopTasks: TaskExecutor {
    private let loop: any EventLoop

    package init(_ loop: any EventLoop) { self.loop = loop }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
