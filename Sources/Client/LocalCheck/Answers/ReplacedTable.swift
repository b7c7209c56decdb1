import CheckClient
import CommandIO
import Datasets
import Files
import Foundation
import Tables
import Values

/// An answer table that `-o` replaces, and into which a person has typed.
///
/// It is copied before it is replaced, so that a crash loses nothing. The copy stays only if it has something that is
/// neither in the new table nor in an input file that stays on the disk.
struct ReplacedTable {
    let copy: String
    private let path: String
    private let isGroupCheck: Bool
    /// `false` for standard input and pipes, which may come from the replaced table itself.
    private let doesInputStay: Bool
    private let leavesRowsOut: Bool
    private let typed: TypedCells
    private var isCopyNeeded: Bool = false

    /// Makes the copy; `nil` if the check replaces no such table.
    init?(by plan: CheckPlan) async throws {
        guard let path = plan.output, path != "-", !plan.writesOverInput else { return nil }
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_size > 0 else { return nil }
        let isGroupCheck: Bool = plan.source.origin.groups != nil
        var typed = TypedCells()
        await typed.collect(from: path, mayBeOfGroup: isGroupCheck)
        guard !typed.isEmpty else { return nil }
        let copy: String = OutputFile.freePath(beside: path, adding: "before")
        try await OutputFile(copy, isPrivate: true).write { write in
            for try await chunk in try FileChunks(at: path) { try await write(chunk) }
        }
        chmod(copy, status.st_mode & 0o777)
        self.copy = copy
        self.path = path
        self.isGroupCheck = isGroupCheck
        self.typed = typed
        doesInputStay =
            plan.source.origin.isFile && plan.source.file != "-" && stat(plan.source.file, &status) == 0
            && status.st_mode & S_IFMT == S_IFREG
        leavesRowsOut = plan.filter.leavesRowsOut || !plan.source.exceptions.isEmpty
    }

    /// Call it when the table is replaced. Returns what to tell the user; `nil` if nothing was lost.
    mutating func compareWithNewTable(madeFrom input: ScratchFile?) async -> String? {
        var lost: TypedCells = typed
        let offered: Int = await lost.subtract(.path(path))
        if let input, doesInputStay, !lost.isEmpty { _ = await lost.subtract(.open(input)) }
        guard !lost.isEmpty else { return nil }
        isCopyNeeded = true
        let people: String =
            offered == 1
            ? "1 account that was flagged doNotContact is" : "\(offered) accounts that were flagged doNotContact are"
        let reason: String =
            typed.isUnreadable ? "could not be read" : "had contacts, refusals, notes or columns that the new one lacks"
        let kept: String =
            (offered > 0 ? "\(people) offered again; " : "") + "the old \(path) \(reason), so it is kept as \(copy). "
        let remedy: String =
            (isGroupCheck
                ? "give --update \(copy.shellWord) instead of -o"
                : "give the copy both as the input and as -o, or use --update if it is the table of a group")
            + (leavesRowsOut ? ". Omit --only, --not-contacted and --except there" : "")
        // A to-do list also differs if a cell that it took from the input was corrected there later.
        let mayBeUnedited: Bool = doesInputStay && leavesRowsOut && offered == 0 && !typed.isUnreadable
        let relief: String = "If you never typed into it, and have only corrected the input, you can ignore this. "
        return kept + (mayBeUnedited ? relief : "") + "To continue with its records, \(remedy)"
    }

    func removeCopyUnlessNeeded() { if !isCopyNeeded { unlink(copy) } }
}

extension OutputFile {
    /// A path that no file has: `people-WORD.csv` beside `people.csv`, or else `people-WORD-2.csv` and so on.
    static func freePath(beside path: String, adding word: String) -> String {
        let type: String = URL(filePath: path).pathExtension
        let ending: String = type.isEmpty ? "" : "." + type
        let stem: String = "\(path.dropLast(ending.count))-\(word)"
        var free: String = stem + ending
        var number: Int = 1
        var status = stat()
        while lstat(free, &status) == 0 {
            number += 1
            free = "\(stem)-\(number)\(ending)"
        }
        return free
    }
}
