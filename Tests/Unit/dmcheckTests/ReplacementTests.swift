import CommandIO
import Datasets
import Foundation
import LocalCheck
import Tables
import Testing
import Values

@Suite("An output replaces a file only if nothing of the owner's is lost")
final class ReplacementTests {
    private static let header: String = "handle,desk,accountID,currentName,verdict,checkedAt,flags,contactedAt,note\n"
    private static let ann: String = "ann.example,health,did:plc:ann,ann.example,dm,2020-01-01T00:00:00Z,"
    private static let bo: String = "bo.example,city,did:plc:bo,bo.example,non_dm,2020-01-01T00:00:00Z,,,\n"
    private static let export: String = header + ann + ",,\n" + bo

    private let folder: String = NSTemporaryDirectory() + "/replacement-\(UUID().uuidString)"
    private var path: String { folder + "/table" }

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }
    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func source(_ table: String = export, only: String? = nil) -> AnswerSource {
        AnswerSource(
            accountHeading: "handle", filter: RowFilter(only: only.flatMap(RowFilter.Answers.init))
        ) { try await $0(Array(table.utf8)) }
    }

    private func save(_ text: String) throws { try Data(text.utf8).write(to: URL(filePath: path)) }

    /// The refusal, or an empty text.
    private func refusal(of contents: OutputContents, force: Bool = false) async throws -> String {
        do { try await OutputFile(path).requireReplaceable(by: contents, option: "-o", force: force) } catch let usage
            as WrongUsage
        {
            return usage.message
        }
        return ""
    }

    @Test(
        "what was typed is named",
        arguments: [
            (header + ann + "doNotContact,,\n", "1 mark doNotContact (row 2)"),
            (header + bo + ann + ",2020-02-01,\n", "1 contact (row 3)"),
            (header + ann + ",,call her\n", "1 note (row 2)"), (header + ann + "refused,,\n", "1 word in flags"),
            (export.replacing("health", with: "sport"), #"1 cell of your own (row 2, under "desk")"#),
            (export.replacing("desk", with: "reply"), #"the column "reply""#),
            (export + "cy.example\n", "1 row of your own (row 4)"), ("Our list\n\n" + export, "above its first row"),
            ("handle,desk\nann.example,health\n", "no answer table"), ("remember the milk\n", "answer table"),
            (export.replacing("handle,desk", with: "Account,Bio"), #"the column "Bio""#),
            (export.replacing("handle", with: "account").replacing("bo.", with: "di."), "1 row of your own"),
            ("PK\u{3}\u{4}damaged", "cannot be read"),
            (
                #"{"handle":"ann.example","accountID":"","currentName":"","checkedAt":"","flags":"doNotContact"}"#,
                "1 mark"
            ),
        ])
    func typed(old: String, loss: String) async throws {
        try save(old)
        let said: String = try await refusal(of: .answers(source()))
        #expect(said.contains(loss) && said.contains("--force"), "\(said)")
        #expect(try await refusal(of: .answers(source()), force: true) == "")
    }

    @Test("a file with nothing more than its source is replaced", arguments: ["", header, header + bo, export])
    func plain(old: String) async throws {
        try save(old)
        #expect(try await refusal(of: .answers(source())) == "")
    }

    @Test("a work list replaces an earlier one, but not the whole table")
    func workList() async throws {
        let marked: String = Self.header + Self.ann + "doNotContact,2020-02-01T00:00:00.000Z,\n" + Self.bo
        try save(Self.header + Self.ann + ",2020-02-01,\n")
        #expect(try await refusal(of: .answers(source(marked, only: "dm"))) == "")
        try save(marked)
        #expect(try await refusal(of: .answers(source(marked))) == "")
        #expect(try await refusal(of: .answers(source(marked, only: "dm"))).contains("1 mark"))
    }

    @Test("an untouched output is known by its contents, and replaced whatever its source has lost")
    func untouched() async throws {
        let noted: String = Self.header + Self.ann + ",,call \(UUID().uuidString)\n" + Self.bo
        try save(noted)
        #expect(try await refusal(of: .answers(source(Self.header))).contains("1 note"))
        try FileManager.default.moveItem(atPath: path, toPath: folder + "/elsewhere")
        try await OutputFile(folder + "/elsewhere").noteWritten()
        try save(noted)
        #expect(try await refusal(of: .answers(source(Self.header))) == "")
        try save(noted.replacing("call", with: "tell"))
        #expect(try await refusal(of: .answers(source(noted))).contains("1 note"))
    }

    @Test("the file that is guarded is the one that is written, and it keeps its owner")
    func resolvedOnce() async throws {
        try FileManager.default.createDirectory(atPath: folder + "/a/b", withIntermediateDirectories: true)
        try FileManager.default.createSymbolicLink(atPath: folder + "/link", withDestinationPath: "a/b")
        try save("her notes")
        let (roundabout, meant) = (folder + "/link/../table", folder + "/a/table")
        try await OutputFile(roundabout).write { try await $0([1]) }
        let owner: uid_t = geteuid() == 0 ? 4242 : geteuid()
        try #require(chown(meant, owner, getegid()) == 0)
        try await OutputFile(roundabout).write { try await $0([2]) }
        var status = stat()
        #expect(stat(meant, &status) == 0 && status.st_uid == owner)
        #expect([path, meant].map(FileManager.default.contents) == [Data("her notes".utf8), Data([2])])
        let home: String = try #require(ProcessInfo.processInfo.environment["HOME"])
        #expect(OutputFile.isSameFile("~/no such file", home + "/no such file"))
    }

    @Test("graphs and changes replace only their own kind")
    func otherKinds() async throws {
        let changes: String = DatasetChanges.headings.joined(separator: ",") + "\n"
        let graph = String(decoding: GraphWriter(.graphml, attributes: [.init("accountID")]).header, as: UTF8.self)
        let cases: [(old: String, new: OutputContents, isReplaced: Bool)] = [
            ("Source,Target\n", .graph(.csv), true), ("Source,Target\na,b\n", .graph(.csv), true),
            ("Source,Target,Weight\na,b,2\n", .graph(.csv), false), (Self.export, .graph(.csv), false),
            (#"{"source":"a","target":"b"}"#, .graph(.ndjson), true), (graph, .graph(.graphml), true),
            (graph.replacing(#"id="a0""#, with: #"id="x""#), .graph(.graphml), false),
            ("<!doctype html><p>Our campaign", .graph(.html), false), (changes, .changes, true),
            (changes + "2020-01-01T00:00:00Z,a.example,verdict,dm,non_dm,did:plc:a\n", .changes, true),
            (changes + "2020-01-01T00:00:00Z,a.example,verdict,dm,non_dm,did:plc:a,why?\n", .changes, false),
            (Self.export, .changes, false), (changes, .answers(source()), false),
        ]
        for (old, new, isReplaced) in cases {
            try save(old)
            let said: String = try await refusal(of: new)
            #expect(said.isEmpty == isReplaced, "\(old): \(said)")
        }
    }

    @Test("a file that is open in a spreadsheet, or is edited meanwhile, stays")
    func edited() async throws {
        try save("old")
        let file = try OutputFile(path)
        await #expect(throws: CommandFailure.self) {
            try await file.write { write in
                try await write(Array("new".utf8))
                try self.save("typed")
            }
        }
        #expect(try [path, path + "-new"].map { try String(contentsOfFile: $0, encoding: .utf8) } == ["typed", "new"])
        try Data().write(to: URL(filePath: folder + "/.~lock.table#"))
        #expect(try await refusal(of: .sameFile).contains("is open in a spreadsheet"))
    }

    @Test("a pipe is written into, and stays a pipe")
    func pipe() async throws {
        try #require(mkfifo(path, 0o600) == 0)
        let reader = FileHandle(fileDescriptor: open(path, O_RDONLY | O_NONBLOCK), closeOnDealloc: true)
        #expect(try await refusal(of: .changes) == "")
        try await OutputFile(path).write { try await $0([1, 2]) }
        #expect(try reader.read(upToCount: 2) == Data([1, 2]))
        #expect(OutputFile.isStream(path))
    }
}
