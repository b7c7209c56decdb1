import ArgumentParser
import CheckClient

/// The value of `--checker`.
package enum CheckerChoice: ExpressibleByArgument, Hashable, Sendable {
    case x
    case bluesky
    case demo
    case exec(String)
    case http(String)

    package init?(argument: String) {
        if argument == "x" {
            self = .x
        } else if argument == "bluesky" {
            self = .bluesky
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

    /// The platform that it asks, if that is known.
    var platform: PlatformTerms? {
        switch self {
        case .x: .x
        case .bluesky: .bluesky
        case .demo, .exec, .http: nil
        }
    }

    /// The checker itself. The caller must close it.
    ///
    /// - Throws: If a URL or the token file cannot be used.
    func checker(environment: [String: String], tokenFile: String?) throws -> any Checker {
        let addresses = PlatformAddresses(environment: environment)
        switch self {
        case .x:
            let tokens = XTokenFile(path: tokenFile ?? "")
            // A bad file should show before a lease is taken.
            _ = try tokens.read()
            return XChecker(api: try PlatformConnection(base: addresses.x, proxies: addresses.proxies), tokens: tokens)
        case .bluesky:
            return BlueskyChecker(api: try PlatformConnection(base: addresses.bluesky, proxies: addresses.proxies))
        case .demo: return DemoChecker()
        case .exec(let command): return ExecChecker(command: command)
        case .http(let url): return try HTTPChecker(url: url, proxies: addresses.proxies)
        }
    }
}

/// The base addresses of the platforms, and the proxies that lead there.
struct PlatformAddresses {
    let environment: [String: String]

    var x: String { address("DMCHECK_X_URL") ?? "https://api.x.com" }
    /// Where a browser logs in.
    var xSite: String { address("DMCHECK_X_URL") ?? "https://x.com" }
    var bluesky: String { address("DMCHECK_BLUESKY_URL") ?? "https://public.api.bsky.app" }
    var proxies: ProxySettings { ProxySettings(environment: environment, exceptLoopback: true) }

    private func address(_ name: String) -> String? {
        guard let text = environment[name], !text.isEmpty else { return nil }
        return text.hasSuffix("/") ? String(text.dropLast()) : text
    }
}
