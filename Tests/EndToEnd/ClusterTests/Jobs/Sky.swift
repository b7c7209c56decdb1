import SeededRandom
import TestSupport

/// A small Bluesky that changes from month to month, and remembers what volunteers have found in it. It knows nothing of
/// the product.
struct Sky {
    struct Person {
        enum State { case active, deactivated, optedOut }

        let id: String
        /// `nil` while it is broken.
        var handle: String?
        var state = State.active
        var isOpen = true
        var follows: Set<Int> = []
        /// Every label that it has ever had.
        var labels: Set<String> = []
        var isBlocked = false

        var verdict: String {
            state == .active ? (isOpen ? "dm" : "non_dm") : state == .optedOut ? "protected" : "nonexistent"
        }
    }

    /// One look-up that found out about a person.
    struct Check {
        /// Counts all look-ups.
        let number: Int
        let month: Int
        let time: Int64
        let question: String
        let verdict: String
        let name: String?
        let list: Set<Int>?

        var isAbsent: Bool { verdict == "nonexistent" || verdict == "protected" }
    }

    /// When the volunteer sends an account's profile.
    enum Bios { case whenWanted, always, never }

    var bios = Bios.whenWanted
    var bioEnding = ""
    var people: [Person] = []
    var month = 0
    /// The time of the next look-ups, in milliseconds.
    var time: Int64 = 0
    private(set) var checks: [Int: [Check]] = [:]
    /// The names that were looked up without an id, with whom they led to.
    var foundByName: [(name: String, person: Int)] = []
    /// The look-ups that have found nobody under a name.
    private var missed: [String: [Check]] = [:]
    /// The names under which each person was looked up, each with the look-ups that had found nobody under it before.
    private(set) var missesByName: [Int: [String: [Check]]] = [:]
    /// Whether each person was away, as far as look-ups have shown. The misses of the name under which somebody was first
    /// found count as absences.
    private(set) var sightings: [Int: [(time: Int64, isAway: Bool)]] = [:]
    private var lastHandle = 0
    private var lookUps = 0

    init(count: Int) {
        for _ in 0..<count { addPerson(newHandle()) }
    }

    private mutating func newHandle() -> String {
        lastHandle += 1
        return "h\(lastHandle).example"
    }

    mutating func addPerson(_ handle: String) {
        let id = "did:plc:person\(people.count)"
        people.append(Person(id: id, handle: handle, labels: [handle, "id:\(id)"]))
    }

    mutating func rename(_ person: Int, to handle: String?) {
        people[person].handle = handle
        if let handle { people[person].labels.insert(handle) }
    }

    /// A deactivated account keeps its handle, but cannot be found.
    func owner(of handle: String) -> Int? { people.firstIndex { $0.handle == handle && $0.state != .deactivated } }

    func list(_ question: String, of person: Int) -> Set<Int> {
        let all =
            question == "followings"
            ? people[person].follows : Set(people.indices.filter { people[$0].follows.contains(person) })
        return all.filter { people[$0].state != .deactivated }
    }

    /// For the message of a failure: all checks of those who have had one of these labels.
    func histories(of labels: [JSON]) -> String {
        people.indices.filter { !people[$0].labels.isDisjoint(with: labels.compactMap(\.string)) }.flatMap { person in
            (checks[person] ?? []).map {
                "person \(person), month \($0.month), look-up \($0.number): \($0.question) \($0.verdict) \($0.list?.sorted() ?? [])"
            }
        }.joined(separator: "\n")
    }

    mutating func passMonth(using random: inout SplitMix64) {
        month += 1
        func some() -> Int { Int.random(in: people.indices, using: &random) }
        for _ in 0..<(month == 1 ? 120 : 15) {
            let (follower, followed) = (some(), min(some(), some()))
            if follower != followed { people[follower].follows.insert(followed) }
        }
        for _ in 0..<4 {
            let person = some()
            people[person].isOpen.toggle()
            if let followed = people[person].follows.min() { people[person].follows.remove(followed) }
        }
        for _ in 0..<6 {
            let (person, other) = (some(), some())
            let old = people[person].handle
            guard !people[person].isBlocked, !people[other].isBlocked else { continue }
            switch Int.random(in: 0..<7, using: &random) {
            case 0: rename(person, to: newHandle())
            case 1:
                rename(person, to: newHandle())
                if let old { addPerson(old) }
            case 2:
                rename(person, to: people[other].handle)
                rename(other, to: old)
            case 3: rename(person, to: old == nil ? newHandle() : nil)
            case 4: people[person].state = .deactivated
            case 5: people[person].state = .optedOut
            default: for index in people.indices where Bool.random(using: &random) { people[index].state = .active }
            }
        }
    }

    /// What an honest volunteer reports about a user of a lease.
    mutating func result(for user: JSON, question: String, limit: Int? = nil) -> JSON {
        let name = user["screenName"].string ?? ""
        var row: [String: JSON] = ["screenName": .string(name)]
        let key = question == "dm" ? "verdict" : "outcome"
        let id = user["accountID"].string
        guard let number = id.map({ id in people.firstIndex { $0.id == id } }) ?? owner(of: name) else {
            lookUps += 1
            missed[name, default: []].append(
                Check(
                    number: lookUps, month: month, time: time, question: question, verdict: "nonexistent", name: nil,
                    list: nil))
            return .object(row.merging([key: "nonexistent"]) { $1 })
        }
        if id == nil { foundByName.append((name, number)) }
        let misses = id == nil ? missed.removeValue(forKey: name) ?? [] : []
        missesByName[number, default: [:]][name, default: []] += misses
        if sightings[number] == nil { sightings[number] = misses.map { ($0.time, true) } }
        let person = people[number]
        sightings[number, default: []].append((time, person.state != .active))
        let isThere = person.state != .deactivated
        if isThere { (row["accountID"], row["currentName"]) = (.string(person.id), person.handle.map(JSON.string)) }
        if person.state == .optedOut { row["flags"] = ["optedOut"] }
        if isThere, bios == .always || bios == .whenWanted && user["wantsProfile"] == true {
            row["profile"] = ["bio": .string("\(name) in month \(month)\(bioEnding)")]
        }
        var shown: Set<Int>?
        if question == "dm" || person.state != .active {
            row[key] = .string(person.verdict)
        } else {
            let all = list(question, of: number)
            row["listSize"] = .number(Double(all.count))
            if all.count > limit ?? .max {
                row[key] = "skipped"
            } else {
                let visible = all.filter { people[$0].state == .active }
                row["related"] = .array(
                    visible.sorted().map {
                        .object(
                            ["accountID": .string(people[$0].id), "screenName": people[$0].handle.map(JSON.string)]
                                .compactMapValues { $0 })
                    })
                row["hidden"] = .number(Double(all.count - visible.count))
                shown = visible
            }
        }
        lookUps += 1
        checks[number, default: []].append(
            Check(
                number: lookUps, month: month, time: time, question: question, verdict: person.verdict,
                name: isThere ? person.handle : nil,
                list: shown))
        return .object(row)
    }
}
