import Coordinator
import SeededRandom
import ShardMessages
import Testing
import Values

@Suite("When clients without work ask again")
struct RetryScheduleTests {
    private static let crowd = RetrySchedule.Crowd(service: .dmcheck, isVouched: false)

    /// Lets the clients ask as they are told, all beginning at once. Returns the number of requests in each second.
    private func requests(of clients: Int, seconds: Int, in schedule: inout RetrySchedule) -> [Int] {
        var random = SplitMix64(seed: 1)
        var due = [0: (1...UInt64(clients)).map(ClientID.init(rawValue:))]
        return (0..<seconds).map { second in
            let asking = due.removeValue(forKey: second) ?? []
            for client in asking {
                let delay = schedule.book(client, in: Self.crowd, at: .seconds(second), random: random.next())
                due[second + delay, default: []].append(client)
            }
            return asking.count
        }
    }

    @Test("a small crew asks every second", arguments: [1, 5])
    func smallCrew(clients: Int) {
        var schedule = RetrySchedule()
        #expect(Set(requests(of: clients, seconds: 100, in: &schedule)) == [clients])
    }

    @Test("somebody of a crowd asks in every second, and the crowd as a whole seldom", arguments: [6, 100, 300, 4096])
    func I24_crowd(clients: Int) throws {
        var schedule = RetrySchedule()
        let counts = requests(of: clients, seconds: 300, in: &schedule).dropFirst()
        #expect(try #require(counts.min()) >= 5)
        #expect(try #require(counts.max()) <= 15 + clients / 15, "they do not return together")
        #expect(counts.reduce(0, +) / counts.count <= 5 + clients / 28)
    }

    @Test("a vouched client, a proven one, and the only one of another service, do not wait behind the crowd")
    func othersBesideCrowd() {
        var schedule = RetrySchedule()
        _ = requests(of: 1000, seconds: 1, in: &schedule)
        let client = ClientID(rawValue: 5000)
        #expect(schedule.book(ClientID(rawValue: 5001), in: Self.crowd, at: .zero, random: 0) == 20)
        for other in [
            RetrySchedule.Crowd(service: .dmcheck, isVouched: true), .init(service: .dmcheck, isProven: true),
            .init(service: .followings),
        ] {
            #expect(schedule.book(client, in: other, at: .zero, random: 0) == 1)
        }
    }

    @Test("a client that asks without a pause delays nobody")
    func impatientClient() {
        var schedule = RetrySchedule()
        for _ in 0..<1000 { _ = schedule.book(ClientID(rawValue: 1), in: Self.crowd, at: .zero, random: 0) }
        #expect(schedule.book(ClientID(rawValue: 2), in: Self.crowd, at: .zero, random: 0) == 1)
    }
}
