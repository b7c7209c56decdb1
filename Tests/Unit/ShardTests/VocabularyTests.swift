import Coding
import ShardMessages
import Testing
import Values

@Suite("The tables of platforms and settings")
struct VocabularyTests {
    @Test("a name or an id belongs to the platform that accepts it, and matches that platform's pattern")
    func forms() throws {
        let samples: [Platform: (name: String, id: String, page: String)] = [
            .x: ("Ann_1", "783214", "https://x.com/Ann_1?s=20"),
            .bluesky: ("Ann.bsky.social", "did:plc:abc", "https://bsky.app/profile/Ann.bsky.social/post/1"),
        ]
        for platform in Platform.allCases {
            let sample = try #require(samples[platform], "add a sample for \(platform)")
            let name = try #require(ScreenName(sample.name))
            #expect(name.platform == platform && name.folded == sample.name.lowercased())
            #expect(ScreenName(typed: sample.page) == name && ScreenName.isPrefix(sample.name))
            #expect(AccountID(sample.id)?.platform == platform)
            #expect(try sample.name.wholeMatch(of: Regex(platform.definition.nameFormat.pattern)) != nil)
            #expect(try sample.id.wholeMatch(of: Regex(platform.definition.idFormat.pattern)) != nil)
            #expect(platform.definition.terms.platform == platform)
        }
        let services = Platform.allCases.flatMap { platform in Question.allCases.map { $0.service(on: platform).text } }
        #expect(Set(services).count == services.count && services.allSatisfy { ServiceName($0) != nil })
    }

    @Test("each setting changes alone, and is kept by a change, the registry and a shard")
    func settings() throws {
        #expect(Set(ClusterSetting.all.map(\.number)).count == ClusterSetting.all.count)
        let usual = SettingsChange(ClusterSettings())
        for setting in ClusterSetting.all {
            var change = SettingsChange()
            change[setting] =
                switch setting.form {
                case .integer(_, let range): .number(range.upperBound)
                case .share: .number(0)
                case .flag: .flag(usual[setting] != .flag(true))
                case .word(_, let words): words.map { .text($0) }.first { $0 != usual[setting] }
                case .text(_, let longest): .text(String(repeating: "ü", count: longest))
                }
            let settings = ClusterSettings().changed(by: change)
            let differing = ClusterSetting.all.filter { SettingsChange(settings)[$0] != usual[$0] }
            #expect(differing.map(\.name) == [setting.name])
            #expect(change.stateVersion == setting.since)
            #expect(try SettingsChange(encoded: change.encoded()) == change)
            #expect(
                try ClusterSettings.Stored(encoded: ClusterSettings.Stored(settings).encoded()).settings == settings)
            let configuration = DomainConfiguration(version: 1, services: [], settings: settings)
            #expect(try DomainConfiguration(encoded: configuration.encoded()).settings == settings)
        }
    }

    @Test("a shard knows the state version in force, also the three that are not stored")
    func stateVersion() {
        let name = Question.dm.service(on: .bluesky)
        let bluesky = Service(name: name, schema: .verdict, platform: .bluesky, state: .active, settings: .init())
        for version in 1...StateVersion.newest {
            let configuration = DomainConfiguration(
                version: 1, services: version >= 2 ? [bluesky] : [], settings: ClusterSettings(),
                shardCount: version >= 3 ? 16 : 0, stateVersion: version)
            #expect(configuration.stateVersion == version)
        }
    }
}
