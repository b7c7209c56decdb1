// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOf84331f4Part1() {
    _ = { (p0: Int, p1: Int) in let _: Call<Invite> = Call<Invite>.createVouchingInvite(uses: p0, expiresInSeconds: p1)
    }
    _ = { (p0: String) in let _: Call<Dataset> = Call<Dataset>.dataset(p0) }
    _ = { (p0: String, p1: [String]?, p2: String?, p3: String?) in
        let _: Call<Page<DatasetItem>> = Call<Page<DatasetItem>>.datasetRows(
            p0, only: p1, changedSince: p2, containing: p3)
    }
    let _: Call<Page<Dataset>> = Call<Done>.datasets
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.deleteDataset(p0) }
    let _: Call<Page<InviteStatus>> = Call<Done>.invites
    _ = { (p0: String) in let _: Call<JobStatus> = Call<JobStatus>.job(p0) }
    _ = { (p0: UserSelection, p1: String?, p2: String?, p3: String?) in
        let _: Call<MarkOutcome> = Call<MarkOutcome>.mark(p0, service: p1, ask: p2, priority: p3)
    }
    _ = { (p0: [String]?, p1: Int?, p2: String?, p3: String?, p4: String?) in
        let _: Call<RecheckOutcome> = Call<RecheckOutcome>.recheck(
            p0, olderThanSeconds: p1, service: p2, ask: p3, priority: p4)
    }
    _ = { (p0: String, p1: Int?) in
        let _: Call<RecheckOutcome> = Call<RecheckOutcome>.recheckDataset(p0, olderThanSeconds: p1)
    }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.revokeInvite(p0) }
    let _: Call<SignInLink> = Call<Done>.signInLink
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.undrainNode(p0) }
    _ = { (p0: String) in let _: Call<Client> = Call<Client>.unvouch(p0) }
    _ = { (p0: String, p1: String?, p2: Bool) in
        let _: Call<UserRecord> = Call<UserRecord>.user(p0, asOf: p1, partial: p2)
    }
    _ = { (p0: String) in let _: Call<Client> = Call<Client>.vouch(p0) }
    _ = \Capability.byID as WritableKeyPath<Capability, Bool?>
    _ = \CheckResult.currentName as WritableKeyPath<CheckResult, String?>
    _ = \CheckResult.flags as WritableKeyPath<CheckResult, [String]>
    _ = \Client.displayName as WritableKeyPath<Client, String?>
    _ = \Client.vouched as WritableKeyPath<Client, Bool?>
    _ = \ClientGroup.majority as WritableKeyPath<ClientGroup, Bool>
    _ = \ClientObservation.flags as WritableKeyPath<ClientObservation, [String]?>
    _ = \Cluster.Member.diskStalled as WritableKeyPath<Cluster.Member, Bool?>
    _ = \Cluster.Member.version as WritableKeyPath<Cluster.Member, String?>
    _ = \Cluster.Move.stalledSeconds as WritableKeyPath<Cluster.Move, Int?>
    _ = \Cluster.Replica.digestPending as WritableKeyPath<Cluster.Replica, Bool?>
    _ = \Cluster.Replica.stalledSeconds as WritableKeyPath<Cluster.Replica, Int?>
    _ = \Cluster.survivesFailures as WritableKeyPath<Cluster, Int?>
    _ = \Counts.waitingFor as WritableKeyPath<Counts, [String]?>
    _ = Dataset.self
    _ = \Dataset.about as WritableKeyPath<Dataset, String>
    _ = \Dataset.accountColumn as WritableKeyPath<Dataset, String>
    _ = \Dataset.accounts as WritableKeyPath<Dataset, Int>
    _ = \Dataset.blocked as WritableKeyPath<Dataset, Int>
    _ = \Dataset.byVerdict as WritableKeyPath<Dataset, [String: Int]>
    _ = \Dataset.columns as WritableKeyPath<Dataset, [String]>
    _ = \Dataset.createdAt as WritableKeyPath<Dataset, Date>
    _ = \Dataset.done as WritableKeyPath<Dataset, Int>
    _ = \Dataset.failed as WritableKeyPath<Dataset, Int>
    _ = { (p0: any Decoder) in _ = try Dataset(from: p0) }
    _ = \Dataset.invalid as WritableKeyPath<Dataset, Int>
    _ = \Dataset.name as WritableKeyPath<Dataset, String>
    _ = \Dataset.questions as WritableKeyPath<Dataset, [String]>
    _ = \Dataset.rows as WritableKeyPath<Dataset, Int>
    _ = \Dataset.title as WritableKeyPath<Dataset, String>
    _ = \Dataset.waiting as WritableKeyPath<Dataset, Int>
    _ = \Dataset.waitingFor as WritableKeyPath<Dataset, [String]>
    _ = DatasetItem.self
    _ = \DatasetItem.cells as WritableKeyPath<DatasetItem, [String: JSONValue]>
    _ = { (value: DatasetItem, p0: any Encoder) in try value.encode(to: p0) }
    _ = { (p0: any Decoder) in _ = try DatasetItem(from: p0) }
    _ = \DiscoveryCounts.skippedRelations as WritableKeyPath<DiscoveryCounts, Int?>
    _ = (any FirstReleaseProperties).self
    _ = { (value: UserRecord) -> [VerdictPeriod] in value.verdicts }
    _ = \ImportOutcome.accountColumn as WritableKeyPath<ImportOutcome, String?>
    _ = \Invite.browsersWarn as WritableKeyPath<Invite, Bool?>
    _ = \Invite.localOnly as WritableKeyPath<Invite, Bool?>
    _ = InviteStatus.self
    _ = \InviteStatus.expiresAt as WritableKeyPath<InviteStatus, Date>
    _ = \InviteStatus.id as WritableKeyPath<InviteStatus, String>
    _ = { (p0: any Decoder) in _ = try InviteStatus(from: p0) }
    _ = \InviteStatus.state as WritableKeyPath<InviteStatus, String>
    _ = \InviteStatus.used as WritableKeyPath<InviteStatus, Int>
    _ = \InviteStatus.uses as WritableKeyPath<InviteStatus, Int>
    _ = \InviteStatus.vouch as WritableKeyPath<InviteStatus, Bool>
    _ = JobStatus.self
    _ = \JobStatus.id as WritableKeyPath<JobStatus, String>
    _ = { (p0: any Decoder) in _ = try JobStatus(from: p0) }
    _ = \JobStatus.percent as WritableKeyPath<JobStatus, Int>
    _ = \JobStatus.queued as WritableKeyPath<JobStatus, Int>
    _ = \JobStatus.state as WritableKeyPath<JobStatus, String>
    _ = \Lease.direction as WritableKeyPath<Lease, String?>
    _ = \Lease.takesFlags as WritableKeyPath<Lease, Bool?>
    _ = \Lease.takesIDs as WritableKeyPath<Lease, Bool?>
    _ = \MarkOutcome.job as WritableKeyPath<MarkOutcome, JobStatus?>
    _ = Marking.Selection.self
    _ = { (p0: [String]) in _ = Marking.Selection.names(p0) }
    _ = { (p0: Int) in _ = Marking.Selection.olderThan(seconds: p0) }
    _ = Marking.Selection.unmarked
    _ = { (p0: String?, p1: String?, p2: Marking.Selection) in _ = Marking(service: p0, priority: p1, selection: p2) }
    _ = \OfferedService.direction as WritableKeyPath<OfferedService, String?>
    _ = \RecheckOutcome.job as WritableKeyPath<RecheckOutcome, JobStatus?>
    _ = \Registration.displayName as WritableKeyPath<Registration, String?>
    _ = Rule.Term.plainName
    _ = \Settings.publicAbout as WritableKeyPath<Settings, String?>
    _ = \Settings.publicTitle as WritableKeyPath<Settings, String?>
    _ = SignInLink.self
    _ = \SignInLink.expiresAt as WritableKeyPath<SignInLink, Date>
    _ = { (p0: any Decoder) in _ = try SignInLink(from: p0) }
    _ = \SignInLink.link as WritableKeyPath<SignInLink, String>
    _ = \Stats.waitingFor as WritableKeyPath<Stats, [String]?>
    _ = \UserRecord.currentName as WritableKeyPath<UserRecord, String?>
    _ = \UserRecord.missingShards as WritableKeyPath<UserRecord, [String]?>
    _ = { (p0: Int) in let _: Marking.Selection = UserSelection.olderThan(seconds: p0) }
    _ = \VerdictPeriod.flags as WritableKeyPath<VerdictPeriod, [String]?>
}
