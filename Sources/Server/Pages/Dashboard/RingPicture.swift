import API

/// The cluster as a ring: each shard is a slice, each node a circular track, and a replica lies where they cross.
///
/// So the place of a replica says whose it is, and its shape says what it is. Colours only repeat that.
struct RingPicture {
    /// The colours that `ring.css` has for nodes.
    private static let hues: Int = 6
    /// With more shards, only some are numbered, and the patterns are finer.
    private static let mostNumbers: Int = 32
    /// A longer name loses its middle, because names tend to differ at one of their ends.
    private static let longestName: Int = 13

    private let report: ClusterReport
    private let geometry: RingGeometry
    private var shards: [Cluster.Shard] { report.cluster.shards }
    private var isDense: Bool { shards.count > Self.mostNumbers }

    init(_ report: ClusterReport) {
        self.report = report
        geometry = RingGeometry(
            nodes: report.members.count, shards: report.cluster.shards.count,
            longestName: report.members.map { Self.label(of: $0).count }.max() ?? 0)
    }

    var drawing: HTML {
        let tracks: [HTML] = report.members.enumerated().map { track($0.offset, of: $0.element) }
        let slices: [HTML] = shards.enumerated().map { slice($0.offset, of: $0.element) }
        let alive: Int = report.members.count { $0.health == "alive" }
        let nodes: String = "\(alive) of \(Wording.count(report.members.count, "node")) up"
        let size: String = Wording.count(shards.count, "shard")
        return """
            <svg class="ring\(isDense ? " dense" : "")" viewBox="\(RingGeometry.viewBox)" role="img" \
            aria-label="A ring of \(size), with \(nodes). The table of shards has the same facts.">\
            <pattern id="hatching" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">\
            <rect width="2" height="6"/></pattern><g>\(tracks)</g><g class="slices">\(slices)</g>\
            <g class="hub \(report.status.colour)"><text y="-22">\(report.status.rawValue)</text>\
            <text y="12">\(nodes)</text><text y="36">\(size)</text></g></svg>
            """
    }

    /// Explains each shape, and counts it.
    var key: HTML {
        let held: [ReplicaState] = shards.flatMap { shard in
            report.members.compactMap { ReplicaState(of: shard, on: $0) }
        }
        let replicas: [HTML] = ReplicaState.allCases.map { state in
            let height: Double = state.thickness * 20
            let outline: String = "M1 \(RingGeometry.text(-height / 2))h30v\(RingGeometry.text(height))h-30Z"
            return Self.entry(state.rawValue, Self.path(state.rawValue, outline), count: held.count { $0 == state })
        }
        let rims: [HTML] = ShardState.allCases.map { state in
            Self.entry(
                state.meaning, Self.path("rim \(state.rawValue)", "M1 0h30"),
                count: shards.count { ShardState($0) == state })
        }
        return """
            <p class="none">Each slice is a shard, and each circle a node. Point at a slice to see its nodes.</p>\
            <div><h2>Replicas</h2><ul class="hue0">\(replicas)</ul></div>\
            <div><h2>Shards, on the rim</h2><ul>\(rims)</ul></div>
            """
    }

    private func track(_ index: Int, of member: Cluster.Member) -> HTML {
        let radius: Double = geometry.radius(ofTrack: index)
        return """
            <g class="track \(Self.hue(index, of: member))">\
            <title>\(member.name): \(member.state), \(member.health)</title>\
            <path d="\(RingGeometry.arc(geometry.sweep, at: radius))"/>\
            <text y="\(RingGeometry.text(-radius))" font-size="\(RingGeometry.text(geometry.fontSize))">\
            \(Self.label(of: member))\(member.health == "suspect" ? "?" : "")</text></g>
            """
    }

    private func slice(_ index: Int, of shard: Cluster.Shard) -> HTML {
        let replicas: [HTML] = report.members.enumerated().compactMap { track, member -> HTML? in
            guard let state = ReplicaState(of: shard, on: member) else { return nil }
            let radius: Double = geometry.radius(ofTrack: track)
            let half: Double = geometry.trackWidth * state.thickness / 2
            return Self.path(
                "\(state.rawValue) \(Self.hue(track, of: member))",
                geometry.block(index, from: radius - half, to: radius + half))
        }
        let state: ShardState = ShardState(shard)
        let area: String = geometry.block(index, from: geometry.innerEdge, to: RingGeometry.rim)
        // Gaps between thin slices would make every rim look dotted, which means that the shard moves.
        let angles: ClosedRange<Double> =
            isDense ? geometry.wholeSlice(index) : geometry.slice(index, at: RingGeometry.rim)
        let rim: String = RingGeometry.arc(angles, at: RingGeometry.rim)
        let move: String = report.move(of: shard).map { ". Move: \($0)" } ?? ""
        return """
            <g id="shard-\(shard.id)"><title>Shard \(shard.id), \(state.meaning): \(report.holders(of: shard))\(move)</title>\
            \(Self.path("area", area))\(Self.path("rim \(state.rawValue)", rim))\(number(index, of: shard))\(replicas)</g>
            """
    }

    private func number(_ index: Int, of shard: Cluster.Shard) -> HTML {
        let step: Int = (shards.count + Self.mostNumbers - 1) / Self.mostNumbers
        guard index == 0 || (index + 1).isMultiple(of: step) else { return "" }
        let (x, y): (String, String) = RingGeometry.point(geometry.middle(ofSlice: index), at: RingGeometry.numbers)
        return "<text x=\"\(x)\" y=\"\(y)\">\(shard.id)</text>"
    }

    /// The class that colours a node's track and replicas.
    private static func hue(_ track: Int, of member: Cluster.Member) -> String {
        if member.isGone { return "gone" }
        return member.health == "suspect" ? "suspect" : "hue\(track % hues)"
    }

    private static func label(of member: Cluster.Member) -> String {
        let name: String = member.name
        return name.count <= longestName ? name : "\(name.prefix(longestName / 2))…\(name.suffix(longestName / 2))"
    }

    private static func path(_ classes: String, _ outline: String) -> HTML {
        "<path class=\"\(classes)\" d=\"\(outline)\"/>"
    }

    private static func entry(_ meaning: String, _ sample: HTML, count: Int) -> HTML {
        "<li><svg viewBox=\"0 -10 32 20\" aria-hidden=\"true\">\(sample)</svg>\(meaning) <b>\(count)</b></li>"
    }
}
