import Coding
import ShardMessages
import Values

/// A service as the registry stores it. Each setting is stored with its name, so a new one needs no change here.
struct StoredService: NumberedRecord {
    let service: Service

    private var settings: [ServiceChange.Setting] {
        service.settings.storedNames.map { ServiceChange.Setting(name: $0, value: service.settings[$0]) }
    }

    static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var settings = ServiceSettings()
        for setting in try coder.repeated(4, \.settings) { settings[setting.name] = setting.value }
        settings.discoverFor = try coder.field(6, \.service.settings.discoverFor?.wire).map([ServiceName].init(wire:))
        settings.direction = try coder.field(7, \.service.settings.direction)
        var service = try Service(
            name: coder.field(1, \.service.name), schema: coder.field(2, \.service.schema),
            platform: coder.field(5, \.service.platform), state: coder.field(3, \.service.state), settings: settings)
        service.runs = try coder.field(8, \.service.storedRuns) ?? CrawlRuns()
        return Self(service: service)
    }
}

extension ServiceSettingName: CodedByProxy {}
