import Values

/// A cell that should hold a time, in any form in which spreadsheets and pandas write one. Without a zone it is UTC.
package enum CellDate: Hashable, Sendable {
    case time(Timestamp)
    /// Such as `01/02/2026`, which is a day in January or in February.
    case ambiguous
    case unreadable

    private static let months: [String] = [
        "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
    ]
    private static let longest: Int = 48
    /// The years 2000 to 2100, in days since 1899-12-30 as spreadsheets count, and in milliseconds as pandas writes JSON.
    private static let serialDays: Range<Double> = 36_526..<73_051, milliseconds: Range<Double> = 946e9..<4103e9
    private static let serialDayOf1970: Double = 25_569

    package init(_ cell: String) {
        guard !cell.isEmpty else {
            self = .unreadable
            return
        }
        // The forms of pandas and of workbooks need no regular expression, which is slow.
        let usual: Timestamp? = Timestamp(cell) ?? Timestamp(cell + "Z") ?? Timestamp(cell + "T00:00:00Z")
        self =
            usual.map(Self.time)
            ?? (cell.utf8.count > Self.longest ? .unreadable : Self.read(cell.lowercased()))
    }

    package var time: Timestamp? { if case .time(let time) = self { time } else { nil } }

    private static func read(_ text: String) -> CellDate {
        if let number = Double(text.replacing(",", with: ".")) {
            guard serialDays.contains(number) || milliseconds.contains(number) else { return .unreadable }
            let count: Double = serialDays.contains(number) ? (number - serialDayOf1970) * 86_400_000 : number
            return .time(Timestamp(milliseconds: Int64(count.rounded())))
        }
        let clock =
            #/[t,\s]+(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?\s*([ap]m)?\s*(?:z|utc|gmt|([-+])(\d\d):?(\d\d)?)?\s*$/#
        let match = text.firstMatch(of: clock.asciiOnlyDigits())
        let days: Set<Timestamp> = days(in: text[..<(match?.range.lowerBound ?? text.endIndex)])
        guard days.count == 1, let day = days.first else { return days.isEmpty ? .unreadable : .ambiguous }
        guard let match else { return .time(day) }
        func number(_ digits: Substring?) -> Int { digits.flatMap { Int($0) } ?? 0 }
        let hour: Int = match.5.map { number(match.1) % 12 + ($0 == "pm" ? 12 : 0) } ?? number(match.1)
        guard number(match.1) < 24, number(match.2) < 60, number(match.3) < 61 else { return .unreadable }
        let zone: Int = (number(match.7) * 60 + number(match.8)) * (match.6 == "-" ? -1 : 1)
        let seconds: Int = (hour * 60 + number(match.2) - zone) * 60 + number(match.3)
        let fraction: Int = number(((match.4 ?? "") + "000").prefix(3))
        return .time(Timestamp(milliseconds: day.adding(seconds: seconds).milliseconds + Int64(fraction)))
    }

    /// The days that the text can mean. With dots the day comes first, and with slashes either it or the month.
    private static func days(in text: Substring) -> Set<Timestamp> {
        let words: [Substring] = text.split { "-/., ".contains($0) }
        let named: Int? = words.firstIndex { months.contains(String($0.prefix(3))) }
        let numbers: [Int] = words.compactMap { Int($0) ?? months.firstIndex(of: String($0.prefix(3))).map { $0 + 1 } }
        guard words.count == 3, numbers.count == 3 else { return [] }
        // The places of the year, the month and the day.
        var orders: [(Int, Int, Int)] = [(2, 0, 1), (2, 1, 0)]
        if text.contains("-"), words[2].count == 2 { orders.append((0, 1, 2)) }
        if named == 1 || text.contains(".") { orders = [(2, 1, 0)] }
        if words[0].count == 4 { orders = [(0, 1, 2)] }
        if named == 0 { orders = [(2, 0, 1)] }
        func padded(_ number: Int) -> String { number < 10 ? "0\(number)" : "\(number)" }
        return Set(
            orders.compactMap { year, month, day in
                let fullYear: Int = words[year].count == 2 ? 2000 + numbers[year] : numbers[year]
                return Timestamp("\(fullYear)-\(padded(numbers[month]))-\(padded(numbers[day]))T00:00:00Z")
            })
    }
}
