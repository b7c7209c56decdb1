import HTTPServer
import Routes
import Testing

@Suite("I24: an answer that every volunteer asks for is not made for each")
struct LatestAnswerTests {
    @Test("it is made once for each change of its facts")
    func once() {
        let latest: LatestAnswer<Int> = LatestAnswer()
        var made: [Int] = []
        var given: [Int] = []
        for facts in [200, 200, 201, 201, 200] {
            let answer: Answer = latest.answer(for: facts) { status in
                made.append(status)
                return Answer(status: status, body: .none)
            }
            given.append(answer.status)
        }
        #expect(given == [200, 200, 201, 201, 200])
        #expect(made == [200, 201, 200])
    }
}
