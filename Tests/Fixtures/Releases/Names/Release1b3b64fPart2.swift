// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOf1b3b64fPart2() {
    _ = \VerdictOrigin.validTo as WritableKeyPath<VerdictOrigin, Date?>
    _ = \VerdictOrigin.verdict as WritableKeyPath<VerdictOrigin, String?>
    _ = VerdictPeriod.self
    _ = \VerdictPeriod.clients as WritableKeyPath<VerdictPeriod, [String]>
    _ = \VerdictPeriod.conditional as WritableKeyPath<VerdictPeriod, Bool>
    _ = { (p0: any Decoder) in _ = try VerdictPeriod(from: p0) }
    _ = \VerdictPeriod.leases as WritableKeyPath<VerdictPeriod, [String]>
    _ = \VerdictPeriod.service as WritableKeyPath<VerdictPeriod, String>
    _ = \VerdictPeriod.validFrom as WritableKeyPath<VerdictPeriod, Date>
    _ = \VerdictPeriod.validTo as WritableKeyPath<VerdictPeriod, Date?>
    _ = \VerdictPeriod.verdict as WritableKeyPath<VerdictPeriod, String>
    _ = WorkCounts.self
    _ = { (p0: any Decoder) in _ = try WorkCounts(from: p0) }
    _ = \WorkCounts.observations as WritableKeyPath<WorkCounts, Int>
    _ = \WorkCounts.unconfirmed as WritableKeyPath<WorkCounts, Int>
    _ = \WorkCounts.users as WritableKeyPath<WorkCounts, Int>
    _ = \WorkCounts.verdicts as WritableKeyPath<WorkCounts, Int>
}
