// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOfC7d22c1Part1() {
    _ = { (p0: String, p1: Int) in let _: Call<Done> = Call<Done>.discoverUsers(service: p0, olderThanSeconds: p1) }
    _ = { (p0: String, p1: [String]) in let _: Call<Service> = Call<Service>.stopCrawl(service: p0, forgetSeeds: p1) }
    _ = \Cluster.Member.certificateExpired as WritableKeyPath<Cluster.Member, Bool?>
    _ = \Cluster.Member.certificateExpiresAt as WritableKeyPath<Cluster.Member, Date?>
    _ = \Cluster.Member.proxyWithoutClients as WritableKeyPath<Cluster.Member, String?>
    _ = \DiscoveryCounts.withdrawing as WritableKeyPath<DiscoveryCounts, Bool?>
    _ = \Invite.certificateExpired as WritableKeyPath<Invite, Bool?>
    _ = \Invite.warnings as WritableKeyPath<Invite, [String]?>
    _ = \Problem.throttled as WritableKeyPath<Problem, Bool?>
    _ = \SignInLink.linkToSend as WritableKeyPath<SignInLink, String?>
}
