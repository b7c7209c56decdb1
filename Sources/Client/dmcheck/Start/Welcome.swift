import CheckClient
import Foundation
import Node
import Pages
import Values

/// What a node tells the person who has started it on a terminal.
package enum Welcome {
    /// For somebody whose earlier lists may be in another folder.
    static func newConsole(in folder: String) -> String {
        "This console is new and empty. It keeps its data in \(URL(filePath: folder).standardizedFileURL.path)\n"
            + "If you have earlier lists in a folder dmcheck-data, stop it and name that folder with --data."
    }

    /// What `--public-url` needs; `nil` without that option.
    static func proxyNote(for configuration: NodeConfiguration, at http: HostPort) -> String? {
        configuration.publicURL.map {
            "Links for others begin with \($0.origin). They work only while a proxy or tunnel leads from there to "
                + "\(localPage(for: configuration, at: http)); dmcheck does not make one."
        }
    }

    /// A sign-in link for this machine's browser, which works without the proxy.
    static func localLink(_ link: String, for configuration: NodeConfiguration, at http: HostPort) -> String {
        guard let proxy = configuration.publicURL else { return link }
        let page: String = localPage(for: configuration, at: http)
        return link.replacing("\(proxy.origin)/signin?link=", with: "\(page)/signin?local=")
    }

    private static func localPage(for configuration: NodeConfiguration, at http: HostPort) -> String {
        ClusterLocation.url(ofListener: http.description, isPlain: configuration.insecureHTTP)
    }

    /// - Parameters:
    ///   - http: where the node listens.
    ///   - hasToken: whether its folder has an operator's token. Only the founding node's has.
    ///   - isConsole: whether it was started with `--open`.
    package static func text(
        for configuration: NodeConfiguration, at http: HostPort, hasToken: Bool, isWorking: Bool = false,
        isConsole: Bool = false, environment: [String: String]
    ) -> String {
        let folder = configuration.dataFolder
        let isDefault = folder == DefaultFolder(environment: environment).found && environment["DMCHECK_DATA"] == nil
        let data = isDefault ? "" : " --data \(folder.shellWord)"
        let proxy: String? = isConsole ? nil : configuration.publicURL?.origin
        let page: String = proxy ?? localPage(for: configuration, at: http)
        var lines = ["", "The node runs until Ctrl-C. Its page is \(page)/"]
        if !configuration.insecureHTTP, configuration.publicCertificate == nil, configuration.publicURL == nil {
            lines.append("A browser warns about its certificate, unless it trusts \(folder)/certs/ca.pem.")
        }
        if hasToken {
            lines.append("Sign in there with the token in \(folder)/operator.token, or run: dmcheck open\(data)")
        }
        let adding = "dmcheck dataset add FILE" + (hasToken ? data : "\(data) --token-file TOKEN_FILE")
        return
            (lines + [
                "Or go on in another terminal\(folder.hasPrefix("/") ? "" : ", from this folder"):",
                "  add a spreadsheet of accounts:  \(adding)",
                isWorking
                    ? "The node checks Bluesky accounts by itself."
                    : "  check its Bluesky accounts:     dmcheck work\(data)", "",
            ]).joined(separator: "\n")
    }
}
