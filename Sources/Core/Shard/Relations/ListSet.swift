import Coding

/// Some of the list numbers of one owner, as runs. A relation that never changes stays one run.
struct ListSet: Hashable {
    private(set) var runs: [Range<Int>] = []

    init() {}
    init(_ number: Int) { runs = [number..<number + 1] }

    func contains(_ number: Int) -> Bool { runs.contains { $0.contains(number) } }

    var first: Int? { runs.first?.lowerBound }
    var last: Int? { runs.last.map { $0.upperBound - 1 } }
    var count: Int { runs.reduce(0) { $0 + $1.count } }
    var numbers: some BidirectionalCollection<Int> { runs.joined() }

    func within(_ range: Range<Int>) -> ListSet {
        var part: ListSet = self
        part.runs = runs.map { $0.clamped(to: range) }.filter { !$0.isEmpty }
        return part
    }

    mutating func formUnion(_ other: ListSet) {
        let all: [Range<Int>] = (runs + other.runs).sorted { $0.lowerBound < $1.lowerBound }
        runs = []
        for run in all {
            guard let last = runs.last, last.upperBound >= run.lowerBound else {
                runs.append(run)
                continue
            }
            runs[runs.count - 1] = last.lowerBound..<max(last.upperBound, run.upperBound)
        }
    }

    /// Adds a number that is above all others.
    mutating func append(_ number: Int) {
        let start = runs.last?.upperBound == number ? runs.removeLast().lowerBound : number
        runs.append(start..<number + 1)
    }

    mutating func remove(_ number: Int) {
        runs = runs.flatMap { $0.contains(number) ? [$0.lowerBound..<number, number + 1..<$0.upperBound] : [$0] }
        runs.removeAll(where: \.isEmpty)
    }

    /// Start and length of each run. A last length of 1 is left out, so the usual set takes one byte.
    var bytes: [UInt8] {
        let numbers = runs.flatMap { [$0.lowerBound, $0.count] }
        return numbers.dropLast(numbers.last == 1 ? 1 : 0).encodedRows()
    }

    init(bytes: [UInt8]) throws(CodingError) {
        var numbers = try [Int](encodedRows: bytes)[...]
        while let start = numbers.popFirst() {
            let count: Int = numbers.popFirst() ?? 1
            guard count > 0, max(start, count) <= Int32.max else { throw .malformed("lists") }
            runs.append(start..<start + count)
        }
    }
}
