import Coordinator
import Routes
import Testing

@Suite("Recent rates from counters")
struct MeterTests {
    @Test("the load covers the last minute, and not an earlier burst")
    func load() {
        var meter = LoadMeter()
        #expect(meter.load(after: StoreFigures(), at: 0) == nil)
        var load: DatabaseLoad?
        for step in Int64(1)...20 {
            let figures = StoreFigures(
                statements: 9000 + 10 * step, rows: 3 * step, bytesWritten: step << 33, fsyncs: step)
            load = meter.load(after: figures, at: 5000 * step)
        }
        #expect(
            load == DatabaseLoad(milliseconds: 60_000, statements: 120, rows: 36, bytesWritten: 12 << 33, fsyncs: 12))
    }

    @Test("the rate of grants is unknown without a recent sample")
    func grants() {
        let meter = GrantMeter()
        #expect(meter.rate(total: 100, at: 0) == nil)
        #expect(meter.rate(total: 110, at: 2000) == 5)
        #expect(meter.rate(total: 900, at: 3_600_000) == nil)
    }

    @Test("grants count for a minute, however often somebody asks")
    func grantsOfLastMinute() {
        let meter = GrantMeter()
        _ = meter.rate(total: 0, at: 0)
        let rates = stride(from: Int64(10_000), through: 70_000, by: 10_000).map { meter.rate(total: 600, at: $0) }
        #expect(rates == [60, 30, 20, 15, 12, 10, 0])
    }
}
