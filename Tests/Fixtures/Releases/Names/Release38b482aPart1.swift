// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOf38b482aPart1() {
    _ = { (p0: [String]) in let _: Call<Page<Client>> = Call<Page<Client>>.clients(inStates: p0) }
    _ = Cluster.Load.self
    _ = \Cluster.Load.bytesPerSecond as WritableKeyPath<Cluster.Load, Double>
    _ = \Cluster.Load.fsyncsPerSecond as WritableKeyPath<Cluster.Load, Double>
    _ = { (p0: any Decoder) in _ = try Cluster.Load(from: p0) }
    _ = \Cluster.Load.rowsPerSecond as WritableKeyPath<Cluster.Load, Double>
    _ = \Cluster.Load.statementsPerSecond as WritableKeyPath<Cluster.Load, Double>
    _ = \Cluster.Member.blocked as WritableKeyPath<Cluster.Member, Bool?>
    _ = \Cluster.Member.downSince as WritableKeyPath<Cluster.Member, Date?>
    _ = \Cluster.Member.leftOut as WritableKeyPath<Cluster.Member, Bool?>
    _ = \Cluster.Member.load as WritableKeyPath<Cluster.Member, Cluster.Load?>
    _ = \Cluster.Member.noTCPTo as WritableKeyPath<Cluster.Member, [String]?>
    _ = \Cluster.Member.otherClusterAt as WritableKeyPath<Cluster.Member, [String]?>
    _ = \Cluster.Member.reachedOnlyAt as WritableKeyPath<Cluster.Member, String?>
    _ = \Cluster.Member.silent as WritableKeyPath<Cluster.Member, Bool?>
    _ = \Cluster.Replica.fault as WritableKeyPath<Cluster.Replica, String?>
    _ = \Cluster.registryReplicas as WritableKeyPath<Cluster, [Cluster.Replica]?>
    _ = \Cluster.registryUnderReplicated as WritableKeyPath<Cluster, Bool?>
    _ = \Grant.reason as WritableKeyPath<Grant, String?>
    _ = \InviteStatus.reason as WritableKeyPath<InviteStatus, String?>
    _ = Rule.Term.clientStates
    _ = \Stats.node as WritableKeyPath<Stats, String?>
}
