/// Why a node's certificate was refused.
struct Distrust: Sendable {
    enum Cause: Sendable {
        /// TLS could not verify it. It does not say whether the authority or the dates are wrong.
        case unverified
        /// It is not valid by this machine's clock.
        case dates
        /// It is for another host, for example.
        case other
    }

    let cause: Cause
    /// What was observed, without advice.
    let observation: String

    var error: ClientError {
        let advice =
            switch cause {
            case .dates: "correct this machine's clock; if it is right, tell the cluster's operator"
            case .unverified, .other:
                "give the cluster's certs/ca.pem with --ca, or leave --ca out for an address with a public certificate"
            }
        return .untrusted("\(observation); \(advice)")
    }
}
