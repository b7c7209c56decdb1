import ArgumentParser
import CheckClient
import CommandIO
import Values

/// The value of `--checker`.
package enum CheckerChoice: ExpressibleByArgument, Hashable, Sendable {
    case platform(Platform)
    case demo
    case exec(String)
    case http(String)

    package init?(argument: String) {
        if let platform = Platform(rawValue: argument) {
            self = .platform(platform)
        } else if argument == "builtin:demo" {
            self = .demo
        } else if argument.hasPrefix("exec:"), argument.count > 5 {
            self = .exec(String(argument.dropFirst(5)))
        } else if argument.hasPrefix("http:") || argument.hasPrefix("https:") {
            // Both `http:http://host/path` and `http://host/path` name a URL.
            let rest = argument.dropFirst(5)
            let url = rest.hasPrefix("http://") || rest.hasPrefix("https://") ? String(rest) : argument
            guard url.contains("://") else { return nil }
            self = .http(url)
        } else {
            return nil
        }
    }

    /// The platform that a built-in checker asks; `nil` for other checkers.
    var platform: PlatformTerms? {
        switch self {
        case .platform(let platform): platform.definition.terms
        case .demo, .exec, .http: nil
        }
    }

    /// The checker itself. The caller must close it.
    ///
    /// - Throws: If a URL or the token file cannot be used.
    func checker(environment: [String: String], tokenFile: String?) throws -> any Checker {
        let addresses = PlatformAddresses(environment: environment)
        switch self {
        case .platform(let platform):
            // Detect a bad token file before a lease is taken.
            if let tokenFile { _ = try XTokenFile(path: tokenFile).read() }
            let api = WatchedPlatform(try PlatformConnection(base: addresses[platform], proxies: addresses.proxies))
            let base: any Checker = platform.checker(
                api: api, tokenFile: tokenFile, requestsPerSecond: try addresses.rate(of: platform))
            return PersistentChecker(base, terms: platform.definition.terms, isAlone: false) { api.hasAnswered }
        case .demo: return DemoChecker()
        case .exec(let command): return ExecChecker(command: command)
        case .http(let url): return try HTTPChecker(url: url, proxies: addresses.proxies)
        }
    }
}

extension PrivateWorker {
    /// The private work of a volunteer in a cluster; `nil` unless its checker is Bluesky's.
    ///
    /// - Parameter warn: is told when the platform has been failing for a while.
    static func beside(
        _ checker: any Checker, client: ClusterClient, environment: [String: String],
        warn: @escaping @Sendable (String) -> Void
    ) -> PrivateWorker? {
        guard let bluesky = (checker as? PersistentChecker)?.bluesky else { return nil }
        let links = PlatformAddresses(environment: environment).connectToLinks
        return PrivateWorker(client: client, checker: bluesky, links: links) { failure, lasting in
            if lasting > .seconds(30) {
                warn("cannot read senders and groups at the moment, still trying: \(failure)")
            }
        }
    }
}
