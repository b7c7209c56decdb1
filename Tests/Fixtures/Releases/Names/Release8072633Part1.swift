// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOf8072633Part1() {
    _ = \Cluster.Member.atCapacity as WritableKeyPath<Cluster.Member, Bool?>
    _ = \Cluster.formerAuthorityEndsAt as WritableKeyPath<Cluster, Date?>
    _ = \Lease.ownChecker as WritableKeyPath<Lease, Bool?>
}
