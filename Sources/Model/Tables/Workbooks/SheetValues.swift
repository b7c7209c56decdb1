import Files
import Foundation

/// A date as a sheet has it: days since the end of 1899, with the time of day as the fraction.
struct SheetDate {
    /// The raw value is the format that shows it.
    enum Form: String, CaseIterable {
        case day = "yyyy-mm-dd"
        case time = "hh:mm:ss"
        case both = "yyyy-mm-dd hh:mm:ss"
    }

    let serial: Double
    let form: Form

    /// The serial number of 1970-01-01.
    private static let unixEpoch: Int = 25_569
    /// The days by which the numbers of a workbook that counts from 1904 are smaller.
    private static let shiftOf1904: Double = 1462
    /// Sheets count a 29 February 1900, which did not exist. The days before it are off by one.
    private static let falseLeapDay: Int = 60
    /// The serial number of 10000-01-01.
    private static let end: Double = 2_958_466
    private static let secondsPerDay: Int = 86_400

    /// The ISO text of a number; `nil` if it is no date.
    static func iso(_ number: Double, countsFrom1904: Bool, showsDay: Bool) -> String? {
        let isTime = number < 1 && !(showsDay && countsFrom1904)
        let serial = countsFrom1904 && !isTime ? number + shiftOf1904 : number
        guard number >= 0, serial < end - 1e-6 else { return nil }
        let (seconds, milliseconds) = Int((serial * Double(secondsPerDay) * 1000).rounded()).quotientAndRemainder(
            dividingBy: 1000)
        let (days, time) = seconds.quotientAndRemainder(dividingBy: secondsPerDay)
        var moment = time_t((days + (days < falseLeapDay ? 1 : 0) - unixEpoch) * secondsPerDay + time)
        var parts = tm()
        gmtime_r(&moment, &parts)
        func padded(_ value: some BinaryInteger, _ digits: Int = 2) -> String {
            String(String(10_000 + Int(value)).suffix(digits))
        }
        let day = "\(padded(parts.tm_year + 1900, 4))-\(padded(parts.tm_mon + 1))-\(padded(parts.tm_mday))"
        var clock = "\(padded(parts.tm_hour)):\(padded(parts.tm_min)):\(padded(parts.tm_sec))"
        if milliseconds > 0 { clock += ".\(padded(milliseconds, 3))" }
        if isTime { return clock }
        return time == 0 && milliseconds == 0 ? day : "\(day)T\(clock)"
    }

    /// `nil` for a text that is no ISO date or time, or that a sheet cannot show.
    init?(iso text: String) {
        let numbers = text.split { "-T :Z".contains($0) }.map { Double($0) ?? -1 }
        guard numbers.allSatisfy({ (0..<10_000).contains($0) }), numbers.count == 3 || numbers.count == 6 else {
            return nil
        }
        form = numbers.count == 6 ? .both : text.contains(":") ? .time : .day
        let fraction = form == .day ? 0 : numbers.suffix(3).reduce(0) { $0 * 60 + $1 } / Double(Self.secondsPerDay)
        guard form != .time else {
            serial = fraction
            return
        }
        var parts = tm()
        (parts.tm_year, parts.tm_mon, parts.tm_mday) = (
            Int32(numbers[0]) - 1900, Int32(numbers[1]) - 1, Int32(numbers[2])
        )
        let days = Int(timegm(&parts)) / Self.secondsPerDay + Self.unixEpoch
        guard days > 1 else { return nil }
        serial = Double(days - (days <= Self.falseLeapDay ? 1 : 0)) + fraction
    }

    /// How a number format shows dates; `nil` if it shows numbers or durations.
    ///
    /// - Parameter code: `nil` for a format that is built in.
    static func form(ofFormat id: Int, code: String?) -> Form? {
        guard let code else {
            if [18...21, 32...33, 45...45, 47...47].contains(where: { $0.contains(id) }) { return .time }
            return [14...22, 27...36, 50...58].contains { $0.contains(id) } ? .day : nil
        }
        var letters = ""
        var rest = code.lowercased()[...]
        while let character = rest.popFirst(), character != ";" {
            if character == "\"" || character == "[" {
                let inner = rest.prefix { $0 != (character == "[" ? "]" : "\"") }
                if character == "[", !inner.isEmpty, inner.allSatisfy("hms".contains) { return nil }
                rest = rest.dropFirst(inner.count + 1)
            } else if "\\_*".contains(character) {
                rest = rest.dropFirst()
            } else {
                letters.append(character)
            }
        }
        if letters.contains(where: "yd".contains) { return .day }
        return letters.contains(where: "hs".contains) ? .time : letters.contains("m") ? .day : nil
    }
}

/// How a style of cells shows numbers.
struct NumberStyle {
    /// Excel allows no longer code.
    private static let longest: Int = 255
    /// The formats from this number on are a workbook's own.
    static let firstOwn: Int = 164

    /// As a ``RowLook`` has it.
    let format: String
    let dateForm: SheetDate.Form?

    /// - Parameter code: `nil` for a format that is built in.
    init(format id: Int, code: String?) {
        dateForm = SheetDate.form(ofFormat: id, code: code)
        if let code {
            format = code.utf8.count > Self.longest || code.lowercased() == "general" ? "" : code
        } else {
            format = (1..<Self.firstOwn).contains(id) ? "\(RowLook.builtIn)\(id)" : ""
        }
    }
}

/// A workbook writes characters that XML forbids as `_x000D_`.
enum SheetText {
    static func unescaped(_ bytes: [UInt8]) -> String {
        guard bytes.indices.contains(where: { unit(in: bytes, at: $0) != nil }) else {
            return String(decoding: bytes, as: UTF8.self)
        }
        var plain: [UInt8] = []
        var index = 0
        while index < bytes.count {
            var units: [UInt16] = []
            while let unit = unit(in: bytes, at: index) {
                units.append(unit)
                index += escapeLength
            }
            plain += String(decoding: units, as: UTF16.self).utf8
            plain += bytes.dropFirst(index).prefix(1)
            index += 1
        }
        return String(decoding: plain, as: UTF8.self)
    }

    /// Escapes what XML forbids, and what would be read as an escape.
    static func escaped(_ text: String) -> String {
        text.utf8.contains { $0 == UInt8(ascii: "_") || $0 < .space || $0 == 0xEF } ? withUnitsEscaped(text) : text
    }

    private static func withUnitsEscaped(_ text: String) -> String {
        let bytes = Array(text.utf8)
        var result = ""
        var index = 0
        for scalar in text.unicodeScalars {
            if !scalar.isAllowedInXML || unit(in: bytes, at: index) != nil {
                result += "_x\(String(0x10000 + scalar.value, radix: 16, uppercase: true).suffix(4))_"
            } else {
                result.unicodeScalars.append(scalar)
            }
            index += UTF8.width(scalar)
        }
        return result
    }

    private static let escapeLength: Int = 7

    private static func unit(in bytes: [UInt8], at index: Int) -> UInt16? {
        guard index + escapeLength <= bytes.count, bytes[index] == UInt8(ascii: "_"),
            bytes[index + 1] == UInt8(ascii: "x"),
            bytes[index + 6] == UInt8(ascii: "_")
        else { return nil }
        return UInt16(String(decoding: bytes[(index + 2)..<(index + 6)], as: UTF8.self), radix: 16)
    }
}

/// The texts that the cells of a workbook refer to by number. They can be larger than the memory, so they are in files.
struct SharedStrings {
    private var texts: PagedFile
    /// Where each text ends, in eight bytes.
    private var ends: PagedFile
    private var count: Int = 0

    init(scratchFolder: String) throws(TableError) {
        texts = PagedFile(try .nameless(in: scratchFolder))
        ends = PagedFile(try .nameless(in: scratchFolder))
        try ends.append([UInt8](repeating: 0, count: 8))
    }

    mutating func append(_ text: [UInt8]) throws(TableError) {
        try texts.append(text)
        try ends.append(withUnsafeBytes(of: Int64(texts.size)) { Array($0) })
        count += 1
    }

    mutating func text(at index: Int) throws(TableError) -> String? {
        guard (0..<count).contains(index) else { return nil }
        let range = try ends.read(index * 8..<index * 8 + 16).withUnsafeBytes {
            Int($0.loadUnaligned(as: Int64.self))..<Int($0.loadUnaligned(fromByteOffset: 8, as: Int64.self))
        }
        return SheetText.unescaped(try texts.read(range))
    }
}

/// A temporary file with a cache of 8 MiB.
private struct PagedFile {
    private let file: ScratchFile
    /// The bytes in the file.
    private var written: Int = 0
    /// What is not written yet; less than a page.
    private var tail: [UInt8] = []
    /// A page can only be in the slot of its number.
    private var slots: [(page: Int, bytes: [UInt8])] = Array(repeating: (-1, []), count: 1024)

    private static let pageBytes: Int = 8192

    init(_ file: ScratchFile) { self.file = file }

    var size: Int { written + tail.count }

    mutating func append(_ bytes: [UInt8]) throws(TableError) {
        tail += bytes
        let whole = tail.count - tail.count % Self.pageBytes
        guard whole > 0 else { return }
        try file.write(Array(tail[..<whole]))
        written += whole
        tail.removeFirst(whole)
    }

    mutating func read(_ range: Range<Int>) throws(TableError) -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < range.count {
            let (page, offset) = (range.lowerBound + bytes.count).quotientAndRemainder(dividingBy: Self.pageBytes)
            let slot = page % slots.count
            if slots[slot].page != page {
                let start = page * Self.pageBytes
                slots[slot] = (page, start < written ? try file.read(Self.pageBytes, at: start) : tail)
            }
            let part = slots[slot].bytes.dropFirst(offset).prefix(range.count - bytes.count)
            guard !part.isEmpty else { throw .local("a temporary file has become shorter; try again") }
            bytes += part
        }
        return bytes
    }
}
