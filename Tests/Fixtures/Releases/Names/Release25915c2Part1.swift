// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOf25915c2Part1() {
    _ = \Cluster.Member.bottleneck as WritableKeyPath<Cluster.Member, String?>
    _ = Cluster.Zone.self
    _ = { (p0: any Decoder) in _ = try Cluster.Zone(from: p0) }
    _ = \Cluster.Zone.name as WritableKeyPath<Cluster.Zone, String>
    _ = \Cluster.Zone.survivesLoss as WritableKeyPath<Cluster.Zone, Bool>
    _ = \Cluster.zones as WritableKeyPath<Cluster, [Cluster.Zone]?>
}
