import Foundation
import Values

/// Markup. Interpolated values are escaped unless they are `HTML` themselves, so a page cannot forget to escape.
struct HTML: ExpressibleByStringInterpolation, Sendable {
    struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var markup = ""

        init(literalCapacity: Int, interpolationCount: Int) {}

        mutating func appendLiteral(_ literal: String) { markup += literal }
        mutating func appendInterpolation(_ html: HTML) { markup += html.markup }
        mutating func appendInterpolation(_ parts: [HTML]) { for part in parts { markup += part.markup } }
        mutating func appendInterpolation(_ number: Int) { markup += HTML.number(number) }
        mutating func appendInterpolation(_ text: String) { markup += HTML.escaped(text) }
    }

    let markup: String

    init(stringLiteral: String) { markup = stringLiteral }
    init(stringInterpolation: StringInterpolation) { markup = stringInterpolation.markup }

    // MARK: Fragments

    static func note(_ text: String) -> HTML { "<p class=\"none\">\(text)</p>" }

    static func section(_ title: String, _ content: HTML) -> HTML {
        "<section class=\"card\"><h2>\(title)</h2>\(content)</section>"
    }

    /// A table with a row for each item. It scrolls sideways on a narrow screen.
    ///
    /// - Parameter id: of a row with buttons, so that an update never puts another item's under the pointer.
    static func table<Item>(_ heads: [String], _ items: [Item], id: ((Item) -> String)? = nil, row: (Item) -> [HTML])
        -> HTML
    {
        guard !items.isEmpty else { return note("none") }
        let head: [HTML] = heads.map { "<th scope=\"col\">\($0)</th>" }
        let rows = items.map { item -> HTML in
            let cells: [HTML] = row(item).map { "<td>\($0)</td>" }
            return id.map { "<tr id=\"\($0(item))\">\(cells)</tr>" } ?? "<tr>\(cells)</tr>"
        }
        return
            "<div class=\"wide\" tabindex=\"0\"><table><thead><tr>\(head)</tr></thead><tbody>\(rows)</tbody></table></div>"
    }

    static func tiles(_ figures: [(label: String, value: String)]) -> HTML {
        let tiles: [HTML] = figures.map { "<div><b>\($0.value)</b><span>\($0.label)</span></div>" }
        return "<div class=\"figures\">\(tiles)</div>"
    }

    /// Parts that may wrap over several lines of a table cell.
    static func wrapping(_ parts: [HTML]) -> HTML {
        let spans: [HTML] = parts.map { "<span>\($0)</span>" }
        return "<div class=\"wrap\">\(spans)</div>"
    }

    /// An account's name, which breaks only after a dot. `words.js` does the same.
    static func handle(_ name: String) -> HTML {
        let parts: [HTML] = name.matches(of: /[^.]*\.|[^.]+/).map {
            "\($0.range.lowerBound == name.startIndex ? "" : "<wbr>" as HTML)<span class=\"unbroken\">\(String($0.0))</span>"
        }
        return "\(parts)"
    }

    /// A coloured status label.
    static func pill(_ text: String, _ colour: String) -> HTML {
        "<span class=\"pill \(colour)\">\(text)</span>"
    }

    /// Parts of a whole, side by side. The numbers must stand beside it.
    static func bar(_ parts: [(colour: String, count: Int)], of total: Int) -> HTML {
        var start: Int = 0
        let pieces: [HTML] = parts.map { colour, count in
            defer { start += count }
            return
                "<rect class=\"\(colour)\" x=\"\(percent(start, of: total))\" width=\"\(percent(count, of: total))\" height=\"100%\"/>"
        }
        return "<svg class=\"stack\" aria-hidden=\"true\">\(pieces)</svg>"
    }

    /// A button that makes a call of the API, such as `DELETE /v1/invites/1`. The script `actions.js` carries it out.
    ///
    /// - Parameters:
    ///   - action: the name of the steps around the call, if it has any.
    ///   - body: the call's JSON.
    ///   - question: what the person must agree to first.
    ///   - subject: what it is about, for questions and for screen readers.
    static func button(
        _ label: String, call: String, action: String = "", body: String = "", asking question: String = "",
        about subject: String
    ) -> HTML {
        """
        <button type="button" class="quiet" data-call="\(call)" data-action="\(action)" data-subject="\(subject)" \
        data-body="\(body)" data-question="\(question)" \
        aria-label="\(label): \(subject)">\(label)</button>
        """
    }

    // MARK: Numbers

    /// A percentage, rounded down to one decimal.
    static func percent(_ part: Int, of whole: Int) -> String {
        let tenths = whole == 0 ? 0 : part * 1000 / whole
        return "\(tenths / 10).\(tenths % 10)%"
    }

    /// Digits in groups of three.
    static func number(_ number: Int) -> String { number.formatted(.number.locale(Locale(identifier: "en_US"))) }

    /// Formats a mean. Values below 10 get two significant digits, with at most four decimals.
    static func figure(_ mean: Double) -> String {
        guard mean > 0, mean < 10 else { return number(Int(mean.rounded())) }
        var (scale, decimals) = (10, 1)
        while mean * Double(scale) < 10, decimals < 4 { (scale, decimals) = (scale * 10, decimals + 1) }
        let digits = Int((mean * Double(scale)).rounded())
        let fraction = String(digits % scale)
        return "\(digits / scale).\(String(repeating: "0", count: decimals - fraction.count))\(fraction)"
    }

    static func rate(_ perSecond: Double) -> String {
        guard perSecond > 0, perSecond < 10 else { return number(Int(perSecond.rounded())) }
        let tenths = max(1, Int((perSecond * 10).rounded()))
        return "\(tenths / 10).\(tenths % 10)"
    }

    static func escaped(_ text: String) -> String {
        text.shown(keepingJoiners: true).unicodeScalars.reduce(into: "") { html, scalar in
            switch scalar {
            case "&": html += "&amp;"
            case "<": html += "&lt;"
            case ">": html += "&gt;"
            case "\"": html += "&quot;"
            case "'": html += "&#39;"
            default: html.unicodeScalars.append(scalar)
            }
        }
    }
}
