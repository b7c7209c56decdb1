import CheckClient
import CommandIO
import Foundation
import Tables
import Values

extension Dataset {
    /// The text of `dataset show`, which ends with what to do next.
    func text(for cluster: ClusterOptions) async -> String {
        var facts: [(name: String, value: String)] = [("dataset", name)]
        if title != name { facts.append(("title", title)) }
        if !about.isEmpty { facts.append(("about", about)) }
        facts += [
            ("questions", questions.joined(separator: ", ")), ("column of accounts", "\"\(accountColumn)\""),
        ]
        if let refused { facts.append(("refused", refused.map(TableError.quoted).joined(separator: ", "))) }
        if let from { facts.append(("senders", from.joined(separator: ", "))) }
        let read: String = sourceReadAt.map { ", read \(Wording.time($0))" } ?? ""
        if let groups, groups.count > 1 {
            facts.append(("sources", "\(groups.count) groups\(read)"))
            for (number, group) in zip(1..., groups) {
                facts.append(("  \(number)", group.source + (group.title.map { " (\($0))" } ?? "")))
            }
        } else if let source {
            facts.append(("source", source + read))
        }
        if let members, let since = members.since {
            facts.append(("  members", "\(members.new) new, \(members.left) left since \(Wording.time(since))"))
        }
        if let optedOut = members?.optedOut, optedOut > 0 {
            facts.append(("  opted out", "\(Wording.count(optedOut, "member")), left out"))
        }
        facts += reading?.sourceFacts ?? []
        facts += [("added", Wording.time(createdAt)), ("rows", "\(rows)"), ("  invalid", "\(invalid)")]
        facts += reading?.invalidFacts ?? []
        if blocked > 0 { facts.append(("left out", "\(blocked) rows of blocked accounts")) }
        facts += [
            ("accounts", "\(accounts)"), ("  waiting", "\(waiting)"), ("  failed", "\(failed)"), ("  done", "\(done)"),
        ]
        if let disputed { facts.append(("disputed", "\(disputed)")) }
        if let timeLeftSeconds { facts.append(("time left", "about \(Wording.duration(seconds: timeLeftSeconds))")) }
        if !byVerdict.isEmpty { facts.append(("verdicts", Wording.tally(byVerdict))) }
        if let contacted, contacted > 0 { facts.append(("contacted", "\(contacted)")) }
        facts += questionLines.map { ($0.question, $0.text) } + termFacts
        var advice: [String] = [leftUnconfirmed.map(Wording.leftUnconfirmed), skippedListsAdvice].compactMap(\.self)
        if disputed != nil, waiting == 0 {
            let retry: String = cluster.advice("dataset set \(name) --ask \(questions.joined(separator: ","))")
            advice.append(
                "The disputed accounts have failed, because no third volunteer came. To ask them again, run \"\(retry)\"."
            )
        }
        if failed > 0 {
            advice.append(
                "The rows of failed accounts have the flag failed. \"dmcheck users show NAME\" tells why an account failed."
            )
        }
        if byVerdict[Verdict.nonexistent.name] ?? 0 > accounts / 2 {
            advice.append(
                "Most accounts do not exist. If the file has ids that are not the platform's, add it again with "
                    + "--replace --id-column none.")
        }
        if waiting == 0 { advice.append("For the answers, run \"dmcheck dataset export \(name) -o answers.csv\".") }
        var lead: [String] = []
        if let counts = byCanWrite, case let known = counts.yes + counts.no, known > 0 || waiting == 0 {
            let writable: Int? =
                countsWritable ? try? await cluster.answer(to: .writable(in: name)).value.writable : nil
            let yes: Int = min(writable ?? counts.yes, counts.yes)
            let bound: String = writable == nil && yes > 0 ? "at most " : ""
            let unsure: String = yes < counts.yes ? "; for \(counts.yes - yes) more the answer is not sure enough" : ""
            lead = [
                "You can write to \(bound)\(yes) of \(Wording.count(known, "account"))\(waiting > 0 ? " so far" : "")\(unsure)"
            ]
        }
        return (lead + [TextTable.facts(facts)] + waitingFor.map(cluster.advising) + advice.map { $0.shown() }).joined(
            separator: "\n")
    }

    private var termFacts: [(name: String, value: String)] {
        func span(_ seconds: Int) -> String { Wording.duration(seconds: Double(seconds)) }
        var facts: [(name: String, value: String)] = []
        if let reused {
            let age: String? = oldestReusedAt.map {
                ", the oldest from \(Wording.duration(seconds: max(0, -$0.timeIntervalSinceNow))) ago"
            }
            facts.append(("reused", "\(reused) \(reused == 1 ? "answer" : "answers")\(age ?? "")"))
        }
        if details == true {
            let missing: String =
                "; missing for \(withoutDetails ?? 0) accounts, because their volunteers' programs "
                + "send no details; a recheck asks again"
            facts.append(("details", "kept" + (withoutDetails ?? 0 > 0 ? missing : "")))
        }
        if let maxAgeSeconds { facts.append(("max age", span(maxAgeSeconds))) }
        if let maxConnections, coverage != nil { facts.append(("max connections", "\(maxConnections)")) }
        if let recheckedAt { facts.append(("last recheck", Wording.time(recheckedAt))) }
        if let nextRecheckAt, let everySeconds {
            facts.append(("next recheck", "\(Wording.time(nextRecheckAt)), then every \(span(everySeconds))"))
        }
        return facts
    }
}
