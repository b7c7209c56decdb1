import AnswerRules
import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import LocalCheck
import Node
import Tables
import Values

import struct ShardMessages.DatasetGroup
import struct Values.DatasetName

extension DatasetCommand {
    struct Add: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "add",
            abstract: "Add a file, groups or names as a dataset. Accounts without a recent answer are queued.",
            discussion: """
                This command, and not a volunteer, fetches a group's members from the platform. --checker-token-file \
                and --limit are for a group on X.
                """)

        /// A node takes a request line of 8 KiB, and so do most proxies.
        private static let longestTarget: Int = 7500

        @OptionGroup var source: DatasetSource

        @Option(help: "Up to 32 characters of a-z 0-9 -, starting with a letter (default: from the file's name).")
        var name: String?

        @Option(help: "The title that is shown to people (default: the dataset's name).")
        var title: String?

        @Option(help: "A description for people.")
        var about: String?

        @Flag(help: "Check its accounts before others.")
        var urgent: Bool = false

        @Flag(
            help:
                "Replace the dataset of this name, if there is one. It keeps its groups, --refused, --contacted-column and --encoding."
        )
        var replace: Bool = false

        @OptionGroup var terms: TermOptions
        @OptionGroup var cluster: ClusterOptions

        private func chosenName() throws -> DatasetName? {
            if let name { return DatasetName(name) }
            return switch try source.rows {
            case .file(let path): DatasetName(ofFile: path)
            case .names(let names): DatasetName(words: names.joined(separator: " "))
            case .groups(let groups): DatasetName(words: groups.all[0].label)
            }
        }

        func validate() throws {
            try source.requireFileForChoices()
            try DatasetSource.requireSenders(in: source.from, isForDataset: true)
            guard source.columns.count < 2 else {
                throw ValidationError(
                    "--column is given twice, but a dataset has one column of accounts. Add the file once for each, with --name."
                )
            }
            if source.limit != nil || source.checkerTokenFile != nil {
                guard try source.rows.groups != nil else {
                    throw ValidationError(
                        "--limit and --checker-token-file are for reading a group; a volunteer gives its own to dmcheck work."
                    )
                }
            }
            guard try chosenName() == nil else { return }
            let rule: String = "1 to 32 of a-z 0-9 -, a letter first"
            throw ValidationError(name == nil ? "Give the dataset a name with --name: \(rule)." : "--name is \(rule).")
        }

        func run() async throws {
            let name: String = try chosenName()?.text ?? ""
            // Reading a group can take long and cost money, so first check that the dataset can be added.
            let groups: GroupList? = try source.rows.groups
            let old: Dataset? = groups != nil || replace ? try await requireRoom(for: name) : nil
            let file = try await SourceFile(source.options(), for: .dataset, isQuiet: cluster.json)
            var isAdded: Bool = false
            defer { file.close(isUsed: isAdded) }
            if let group = file.group, let fault = group.fault, let oldRows = old?.rows, group.members < oldRows {
                file.close(isUsed: true)
                throw CommandFailure("the dataset has \(oldRows) rows and stays as it is, because \(fault)")
            }
            var upload = AddDataset(name: name)
            (upload.ask, upload.column, upload.sheet) = (source.ask, file.source.choices.column, source.sheet)
            (upload.idColumn, upload.encoding, upload.details) = (
                file.source.choices.idColumn, source.encoding, source.details
            )
            (upload.title, upload.about, upload.replace) = (title ?? file.group?.title, about, replace)
            upload.headerRow = file.source.choices.headerRow
            upload.priority = urgent ? .urgent : nil
            (upload.maxConnections, upload.maxAgeSeconds) = (terms.maxConnections, terms.maxAge?.seconds)
            upload.everySeconds = terms.every?.seconds
            upload.from = source.from
            // Groups and names have none of the places that the dataset may remember.
            let (places, isFile): (RecordPlaces, Bool) = (source.choices.records, try source.rows.isFile)
            upload.refused = isFile || old?.refused == nil ? Self.lines(places.refused) : RecordPlaces.nowhere
            upload.contactedColumn =
                isFile || old?.contactedColumn == nil ? Self.lines(places.contacted) : RecordPlaces.nowhere
            if let group = file.group { describe(group, in: &upload) }
            let answer: Verbatim<Dataset> = try await cluster.connected { [upload] in
                try await $0.addDataset(upload, file: file.source.file)
            }
            isAdded = true
            var dataset: Dataset = answer.value
            if file.group != nil { dataset.reading = nil }
            if let group = file.group { Terminal.printError(TextTable.facts(group.facts)) }
            Terminal.output(cluster.json ? try answer.json.line : await dataset.text(for: cluster))
            if let fault = file.group?.fault {
                throw CommandFailure("the dataset is added, but \(fault); add --replace when you repeat it")
            }
        }

        /// One place on each line. Spaces do not count in a place, so one stands for a line break within it.
        private static func lines(_ places: [String]) -> String? {
            places.isEmpty ? nil : places.map { String($0.map { $0.isNewline ? " " : $0 }) }.joined(separator: "\n")
        }

        /// Makes the groups the dataset's sources.
        private func describe(_ group: GroupReport, in upload: inout AddDataset) {
            let addresses = group.parts.compactMap(\.address)
            guard !addresses.isEmpty else { return }
            upload.source = addresses.joined(separator: " ")
            upload.optedOut = group.hidden
            guard addresses.count > 1 else { return }
            upload.sourceTitles = group.parts.map(\.title).joined(separator: GroupTitles.separator)
            // Without the titles, a volunteer finds them.
            if Call.addDataset(upload).target.utf8.count > Self.longestTarget { upload.sourceTitles = nil }
        }

        /// Refuses a name that is taken, unless `--replace` is given. Returns the existing dataset.
        private func requireRoom(for name: String) async throws -> Dataset? {
            let old: Dataset?
            do { old = try await cluster.answer(to: .dataset(name)).value } catch let error as ClientError
                where error.kind == .notFound
            {
                return nil
            }
            guard replace else {
                throw CommandFailure("there is a dataset \(name) already; give --replace, or another --name")
            }
            return old
        }
    }
}

extension DatasetName {
    /// `members-2026` for `lists/Members 2026.csv.gz`; `nil` if nothing is left of the name.
    package init?(ofFile path: String) {
        var base: String = URL(filePath: path).lastPathComponent.lowercased()
        if base.hasSuffix(".gz") { base.removeLast(3) }
        if let dot = base.lastIndex(of: "."), dot != base.startIndex { base = String(base[..<dot]) }
        guard path != "-" else { return nil }
        self.init(words: base)
    }

    /// The letters and digits of a text, as far as they fit.
    init?(words text: String) {
        let words: [Substring] = text.lowercased().folding(options: .diacriticInsensitive, locale: nil)
            .split { !($0.isASCII && ($0.isLetter || $0.isNumber)) }
        guard let first = words.first?.first else { return nil }
        var name: Substring = ((first.isLetter ? [] : ["list"]) + words).joined(separator: "-").prefix(32)
        if name.hasSuffix("-") { name.removeLast() }
        self.init(String(name))
    }
}
