// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOfA1fddcePart1() {
    _ = { (p0: String) in let _: Call<Service> = Call<Service>.stopCrawl(service: p0) }
    _ = \DiscoveryCounts.running as WritableKeyPath<DiscoveryCounts, Bool?>
    _ = \DiscoveryCounts.secondsLeft as WritableKeyPath<DiscoveryCounts, Double?>
    _ = \DiscoveryCounts.status as WritableKeyPath<DiscoveryCounts, String?>
    _ = \DiscoveryCounts.stopped as WritableKeyPath<DiscoveryCounts, Int?>
    _ = \ImportOutcome.checkedBefore as WritableKeyPath<ImportOutcome, Int?>
    _ = \LeaseRequest.watchOthers as WritableKeyPath<LeaseRequest, Bool?>
}
