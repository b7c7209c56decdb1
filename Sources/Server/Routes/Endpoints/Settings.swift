import API
import Coordinator
import HTTPServer
import ShardMessages
import Values

/// The cluster's settings.
extension Endpoints {
    package var settings: [Route] {
        [
            Route(ShowSettings.self) { _, call in SettingsChange(try await call.run(RegistryReadCall()).settings) },
            Route(ChangeSettings.self) { operation, call in

                SettingsChange(try await call.run(RegistryCall.changeSettings(operation.changes)))
            },
        ]
    }
}
