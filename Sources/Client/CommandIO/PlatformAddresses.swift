import CheckClient
import Foundation
import Values

import enum Values.Platform

/// The base addresses of the platforms, and the proxies that lead there.
package struct PlatformAddresses: Sendable {
    package let environment: [String: String]

    package init(environment: [String: String] = ProcessInfo.processInfo.environment) { self.environment = environment }

    package subscript(platform: Platform) -> String { replacement(for: platform) ?? platform.definition.terms.address }
    var blueskyLinks: String { replacement(named: "BLUESKY_LINK") ?? BlueskyPlatform.linkAddress }
    /// Where a browser logs in.
    package var xSite: String { replacement(for: .x) ?? "https://x.com" }
    package var proxies: ProxySettings { ProxySettings(environment: environment, exceptLoopback: true) }

    @Sendable package func connectToLinks() throws -> any PlatformAPI {
        try PlatformConnection(base: blueskyLinks, proxies: proxies)
    }

    /// The rate limit from `DMCHECK_BLUESKY_RATE` or `DMCHECK_X_RATE`, in requests a second; `nil` if it is not set.
    package func rate(of platform: Platform) throws(CommandFailure) -> Int? {
        let name: String = "DMCHECK_\(platform.rawValue.uppercased())_RATE"
        guard let text = environment[name], !text.isEmpty else { return nil }
        guard let rate = Int(text), (1...1_000_000).contains(rate) else {
            throw CommandFailure("\(name) is '\(text)'; give a number of requests per second, from 1 to 1000000")
        }
        return rate
    }

    /// The requests that a volunteer starts in a second. It is a little below the limit, so that none has to queue there.
    package func pace(of platform: Platform) throws(CommandFailure) -> Double {
        let terms: PlatformTerms = platform.definition.terms
        return 0.99
            * (try rate(of: platform).map(Double.init) ?? Double(terms.requestsPerWindow) / Double(terms.windowSeconds))
    }

    private func replacement(for platform: Platform) -> String? { replacement(named: platform.rawValue.uppercased()) }

    private func replacement(named name: String) -> String? {
        guard let text = environment["DMCHECK_\(name)_URL"], !text.isEmpty else { return nil }
        return text.hasSuffix("/") ? String(text.dropLast()) : text
    }
}
