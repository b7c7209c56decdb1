// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOf2122aeePart1() {
    _ = AccountProfile.self
    _ = \AccountProfile.bio as WritableKeyPath<AccountProfile, String?>
    _ = \AccountProfile.createdAt as WritableKeyPath<AccountProfile, Date?>
    _ = \AccountProfile.displayName as WritableKeyPath<AccountProfile, String?>
    _ = \AccountProfile.followersCount as WritableKeyPath<AccountProfile, Int?>
    _ = \AccountProfile.followingsCount as WritableKeyPath<AccountProfile, Int?>
    _ = { () in _ = AccountProfile() }
    _ = { (p0: any Decoder) in _ = try AccountProfile(from: p0) }
    _ = \AccountProfile.postsCount as WritableKeyPath<AccountProfile, Int?>
    _ = { (p0: String, p1: [String]?, p2: Int?, p3: Int?, p4: Int?, p5: Bool?) in
        let _: Call<Dataset> = Call<Dataset>.setDataset(
            p0, ask: p1, maxConnections: p2, maxAgeSeconds: p3, everySeconds: p4, details: p5)
    }
    _ = \CheckResult.profile as WritableKeyPath<CheckResult, AccountProfile?>
    _ = \Cluster.Member.noUDPFrom as WritableKeyPath<Cluster.Member, [String]?>
    _ = \Cluster.minority as WritableKeyPath<Cluster, Bool?>
    _ = Dataset.ByQuestion.self
    _ = \Dataset.ByQuestion.dm as WritableKeyPath<Dataset.ByQuestion, Dataset.QuestionProgress?>
    _ = \Dataset.ByQuestion.followers as WritableKeyPath<Dataset.ByQuestion, Dataset.QuestionProgress?>
    _ = \Dataset.ByQuestion.followings as WritableKeyPath<Dataset.ByQuestion, Dataset.QuestionProgress?>
    _ = { (p0: any Decoder) in _ = try Dataset.ByQuestion(from: p0) }
    _ = Dataset.Coverage.self
    _ = \Dataset.Coverage.expected as WritableKeyPath<Dataset.Coverage, Int>
    _ = \Dataset.Coverage.hidden as WritableKeyPath<Dataset.Coverage, Int>
    _ = { (p0: any Decoder) in _ = try Dataset.Coverage(from: p0) }
    _ = \Dataset.Coverage.read as WritableKeyPath<Dataset.Coverage, Int>
    _ = \Dataset.Coverage.skippedLists as WritableKeyPath<Dataset.Coverage, Int>
    _ = Dataset.QuestionProgress.self
    _ = \Dataset.QuestionProgress.coverage as WritableKeyPath<Dataset.QuestionProgress, Dataset.Coverage?>
    _ = \Dataset.QuestionProgress.done as WritableKeyPath<Dataset.QuestionProgress, Int>
    _ = \Dataset.QuestionProgress.failed as WritableKeyPath<Dataset.QuestionProgress, Int>
    _ = { (p0: any Decoder) in _ = try Dataset.QuestionProgress(from: p0) }
    _ = \Dataset.QuestionProgress.waiting as WritableKeyPath<Dataset.QuestionProgress, Int>
    _ = \Dataset.byQuestion as WritableKeyPath<Dataset, Dataset.ByQuestion?>
    _ = \Dataset.coverage as WritableKeyPath<Dataset, Dataset.Coverage?>
    _ = \Dataset.details as WritableKeyPath<Dataset, Bool?>
    _ = \Dataset.everySeconds as WritableKeyPath<Dataset, Int?>
    _ = \Dataset.maxAgeSeconds as WritableKeyPath<Dataset, Int?>
    _ = \Dataset.maxConnections as WritableKeyPath<Dataset, Int?>
    _ = \Dataset.nextRecheckAt as WritableKeyPath<Dataset, Date?>
    _ = \Dataset.oldestReusedAt as WritableKeyPath<Dataset, Date?>
    _ = \Dataset.reading as WritableKeyPath<Dataset, FileReading?>
    _ = \Dataset.recheckedAt as WritableKeyPath<Dataset, Date?>
    _ = \Dataset.reused as WritableKeyPath<Dataset, Int?>
    _ = \Dataset.timeLeftSeconds as WritableKeyPath<Dataset, Double?>
    _ = \Dataset.withoutDetails as WritableKeyPath<Dataset, Int?>
    _ = FileReading.self
    _ = FileReading.InvalidCell.self
    _ = { (p0: any Decoder) in _ = try FileReading.InvalidCell(from: p0) }
    _ = \FileReading.InvalidCell.line as WritableKeyPath<FileReading.InvalidCell, Int>
    _ = \FileReading.InvalidCell.value as WritableKeyPath<FileReading.InvalidCell, String>
    _ = \FileReading.emptyCells as WritableKeyPath<FileReading, Int>
    _ = \FileReading.encoding as WritableKeyPath<FileReading, String?>
    _ = \FileReading.firstInvalid as WritableKeyPath<FileReading, [FileReading.InvalidCell]>
    _ = \FileReading.idColumn as WritableKeyPath<FileReading, String?>
    _ = { (p0: any Decoder) in _ = try FileReading(from: p0) }
    _ = \FileReading.invalidCells as WritableKeyPath<FileReading, Int>
    _ = \FileReading.otherSheets as WritableKeyPath<FileReading, [String]>
    _ = \FileReading.remarks as WritableKeyPath<FileReading, [String]>
    _ = \FileReading.sheet as WritableKeyPath<FileReading, String?>
    _ = \Lease.User.wantsProfile as WritableKeyPath<Lease.User, Bool?>
    _ = \Lease.takesCounts as WritableKeyPath<Lease, Bool?>
    _ = \LeaseRequest.leaseSeconds as WritableKeyPath<LeaseRequest, Int?>
    _ = \LeaseRequest.maxUsers as WritableKeyPath<LeaseRequest, Int?>
}
