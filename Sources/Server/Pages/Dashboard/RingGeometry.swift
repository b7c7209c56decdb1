import Foundation

/// Where the parts of the ring lie. The centre is the origin, and angles run clockwise from the top, in radians.
struct RingGeometry {
    static let viewBox: String = "-330 -330 660 660"
    /// The radii of the tracks' outer edge, of the rim, and of the shards' numbers.
    static let edge: Double = 280, rim: Double = 291, numbers: Double = 313
    /// The radius that stays free for the status.
    private static let hub: Double = 104
    private static let widestTrack: Double = 52
    private static let largestFont: Double = 19
    /// About the width of a letter, relative to the font's size.
    private static let letterWidth: Double = 0.64

    let trackWidth: Double
    let innerEdge: Double
    /// Of the nodes' names.
    let fontSize: Double
    /// The angles of the tracks. The gap at the top has room for the names.
    let sweep: ClosedRange<Double>
    private let sliceAngle: Double

    init(nodes: Int, shards: Int, longestName: Int) {
        trackWidth = min(Self.widestTrack, (Self.edge - Self.hub) / Double(max(nodes, 1)))
        innerEdge = Self.edge - trackWidth * Double(nodes)
        let nameWidth: Double = Double(longestName + 1) * Self.letterWidth
        fontSize = min(Self.largestFont, trackWidth * 0.9, innerEdge * 0.8 / nameWidth)
        let halfGap: Double = atan(nameWidth * fontSize / 2 / innerEdge)
        sweep = halfGap...(2 * Double.pi - halfGap)
        sliceAngle = 2 * (Double.pi - halfGap) / Double(max(shards, 1))
    }

    /// The middle of a node's track. The first is the outermost.
    func radius(ofTrack index: Int) -> Double { Self.edge - trackWidth * (Double(index) + 0.5) }

    func middle(ofSlice index: Int) -> Double { sweep.lowerBound + sliceAngle * (Double(index) + 0.5) }

    func wholeSlice(_ index: Int) -> ClosedRange<Double> {
        (middle(ofSlice: index) - sliceAngle / 2)...(middle(ofSlice: index) + sliceAngle / 2)
    }

    /// The angles of a shard, without the space to its neighbours, which is equally wide at every radius.
    func slice(_ index: Int, at radius: Double) -> ClosedRange<Double> {
        let half: Double = sliceAngle / 2 - min(2.5 / radius, sliceAngle / 10)
        return (middle(ofSlice: index) - half)...(middle(ofSlice: index) + half)
    }

    /// The outline of a shard's slice between two radii, as the data of an SVG path.
    func block(_ index: Int, from inner: Double, to outer: Double) -> String {
        let back: ClosedRange<Double> = slice(index, at: inner)
        let front: String = Self.arc(slice(index, at: outer), at: outer)
        return "\(front)L\(Self.curve(from: back.upperBound, to: back.lowerBound, at: inner))Z"
    }

    static func arc(_ angles: ClosedRange<Double>, at radius: Double) -> String {
        "M" + curve(from: angles.lowerBound, to: angles.upperBound, at: radius)
    }

    static func point(_ angle: Double, at radius: Double) -> (x: String, y: String) {
        (text(radius * sin(angle)), text(-radius * cos(angle)))
    }

    static func text(_ length: Double) -> String { String((length * 10).rounded() / 10) }

    private static func curve(from start: Double, to end: Double, at radius: Double) -> String {
        let (first, last) = (point(start, at: radius), point(end, at: radius))
        let longWay: Int = abs(end - start) > Double.pi ? 1 : 0
        let clockwise: Int = end > start ? 1 : 0
        return "\(first.x) \(first.y)A\(text(radius)) \(text(radius)) 0 \(longWay) \(clockwise) \(last.x) \(last.y)"
    }
}
