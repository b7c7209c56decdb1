import TestConditions
import Testing

@Suite("The seeds of a simulation")
struct SeedSeriesTests {
    /// The seeds that run, if each takes a second. Seed 7 once failed, and the others begin with 100.
    private func seeds(
        count: Int = 2, seconds: Int? = nil, areFixed: Bool = false, belowFloor: (UInt64) -> Bool = { _ in false }
    ) throws -> [UInt64] {
        let start = ContinuousClock.now
        var series = SeedSeries(
            failedOnce: [7], first: 100, count: count, deadline: seconds.map { start + .seconds($0) },
            areFixed: areFixed)
        var seeds: [UInt64] = []
        while let seed = series.next(at: start + .seconds(seeds.count)) {
            seeds.append(seed)
            if belowFloor(seed) { try series.discount(for: TooLittleActivity(counted: "")) }
        }
        return seeds
    }

    @Test("those that once failed come first, and need not reach the floor", arguments: [false, true])
    func failedOnce(areFixed: Bool) throws {
        let run = try seeds(areFixed: areFixed) { $0 == 7 }
        #expect(run == [7, 100, 101])
    }

    @Test("each new seed below the floor is replaced, however many there are among the others")
    func replaced() throws {
        let run = try seeds(count: 30) { $0.isMultiple(of: 2) }
        #expect(run == [7] + Array(100..<160))
    }

    @Test("a floor fails a fixed seed, and a simulation that no longer reaches it")
    func floorFails() {
        #expect(throws: TooLittleActivity.self) { try seeds(areFixed: true) { $0 == 101 } }
        #expect(throws: TooLittleActivity.self) { try seeds { _ in true } }
        #expect(throws: TooLittleActivity.self) { try seeds(count: .max, seconds: 1) { _ in true } }
    }

    @Test("a long run ends after its time, with at least one new seed", arguments: [(0, 100), (4, 102)])
    func budget(seconds: Int, last: Int) throws {
        let run = try seeds(count: .max, seconds: seconds)
        #expect(run == [7] + Array(100...UInt64(last)))
    }

    @Test("a sample has the kept cases, repeats with its seed, and reaches every case with other seeds")
    func sample() {
        func sample(_ seed: UInt64) -> [Int] { SeedSeries.sample(Array(1...20), drawing: 3, keeping: [7], seed: seed) }
        let samples = (1...100).map(sample)
        #expect(samples.allSatisfy { $0.count == 4 && $0.contains(7) })
        #expect(samples[0] == sample(1))
        #expect(Set(samples.joined()) == Set(1...20))
    }
}
