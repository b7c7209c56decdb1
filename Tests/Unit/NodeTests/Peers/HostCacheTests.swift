import NIOCore
import PeerNetwork
import Testing
import Values

@Suite("The DNS cache of the gossip socket")
struct HostCacheTests {
    private let start = NIODeadline.uptimeNanoseconds(1)

    private func host(_ number: Int) -> HostPort { HostPort(host: "node\(number).invalid", port: 1) }

    @Test("a full cache refuses a new name every time, and still refreshes the names that it has")
    func limit() throws {
        let address = try SocketAddress(ipAddress: "192.0.2.1", port: 1)
        var cache = HostCache()
        for number in 1...PeerLimits.rememberedNames {
            #expect(cache.route([1], to: host(number), at: start) == .resolve)
            #expect(cache.found(address, for: host(number), at: start) == [[1]])
        }
        for _ in 0..<2 { #expect(cache.route([1], to: host(0), at: start) == .full) }
        #expect(cache.route([1], to: host(1), at: start) == .send(address))
        #expect(cache.route([1], to: host(1), at: start + .hours(1)) == .sendAndResolve(address))
    }

    @Test("a limited number of datagrams waits for a look-up, and a failed look-up frees their places")
    func waiting() {
        var cache = HostCache()
        for count in 0..<PeerLimits.queuedDatagrams {
            #expect(cache.route([1], to: host(1), at: start) == (count == 0 ? .resolve : .wait))
        }
        #expect(cache.route([1], to: host(2), at: start) == .full)
        #expect(cache.found(nil, for: host(1), at: start).count == PeerLimits.queuedDatagrams)
        #expect(cache.route([1], to: host(2), at: start) == .resolve)
    }
}
