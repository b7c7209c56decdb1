import Values

/// The settings with which only the invited see a list, and no newcomer decides alone (I28).
///
/// Stored settings omit their initial values, so those can never change: they are the values of a playground. The registry
/// sets these instead, while it applies a log entry. A change here therefore needs a new state version.
enum SafeDefaults {
    /// A list is far harder to guess than a verdict, and far dearer to read twice. So fewer lists earn trust.
    private static let listsForTrust: Int = 3

    private static let verdictsForTrust: Int = 50

    /// From state version 17 on. Any other number than the initial one stays.
    static func hastenTrust(in service: inout Service) {
        guard service.schema == .verdict, service.settings.trustAfter == ServiceSettings().trustAfter else { return }
        service.settings.trustAfter = verdictsForTrust
    }

    static func apply(to settings: inout ClusterSettings) { settings.enrollment = .invite }

    /// Volunteers may be at work for the service, so its checker stays.
    static func apply(toExisting service: inout Service) {
        guard service.settings.trust == .off else { return }
        service.settings.trust = .sampled
        if service.schema == .users { service.settings.trustAfter = min(service.settings.trustAfter, listsForTrust) }
    }

    /// The built-in services ask about messages already, so a new service of verdicts asks something else.
    static func apply(toNew service: inout Service) {
        apply(toExisting: &service)
        service.settings.ownChecker = service.schema == .verdict && !service.name.isBuiltIn
    }
}
