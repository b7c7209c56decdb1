import ServiceLifecycle

/// Wraps a service so that its description is only its type name.
///
/// The service group builds descriptions for its log lines, even for lines that it does not write. A struct's default
/// description includes all its contents. For a node, that exposes secrets and can take seconds for a long restored
/// log.
struct NamedService<Wrapped: Service>: Service, CustomStringConvertible {
    let service: Wrapped

    init(_ service: Wrapped) { self.service = service }

    var description: String { String(describing: Wrapped.self) }

    func run() async throws { try await service.run() }
}
