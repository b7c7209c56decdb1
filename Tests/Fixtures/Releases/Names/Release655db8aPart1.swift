// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOf655db8aPart1() {
    _ = { (p0: String, p1: String, p2: Bool?, p3: String?) in
        let _: Call<DatasetNote> = Call<DatasetNote>.note(p0, accountID: p1, contacted: p2, text: p3)
    }
    _ = { (p0: [String], p1: String) in let _: Call<Dataset> = Call<Dataset>.setSenders(p0, of: p1) }
    _ = { (p0: String?, p1: String) in let _: Call<Dataset> = Call<Dataset>.setSource(p0, of: p1) }
    _ = Cluster.Damage.self
    _ = \Cluster.Damage.detail as WritableKeyPath<Cluster.Damage, String>
    _ = { (p0: any Decoder) in _ = try Cluster.Damage(from: p0) }
    _ = \Cluster.Damage.replaced as WritableKeyPath<Cluster.Damage, Bool>
    _ = \Cluster.Damage.shard as WritableKeyPath<Cluster.Damage, String?>
    _ = \Cluster.Member.damage as WritableKeyPath<Cluster.Member, [Cluster.Damage]?>
    _ = { () in let _: Credential = Credential.random() }
    _ = Dataset.ByCanWrite.self
    _ = { (p0: any Decoder) in _ = try Dataset.ByCanWrite(from: p0) }
    _ = \Dataset.ByCanWrite.no as WritableKeyPath<Dataset.ByCanWrite, Int>
    _ = \Dataset.ByCanWrite.yes as WritableKeyPath<Dataset.ByCanWrite, Int>
    _ = \Dataset.byCanWrite as WritableKeyPath<Dataset, Dataset.ByCanWrite?>
    _ = \Dataset.from as WritableKeyPath<Dataset, [String]?>
    _ = \Dataset.source as WritableKeyPath<Dataset, String?>
    _ = \Dataset.sourceReadAt as WritableKeyPath<Dataset, Date?>
    _ = DatasetNote.self
    _ = \DatasetNote.contactedAt as WritableKeyPath<DatasetNote, Date?>
    _ = { (p0: any Decoder) in _ = try DatasetNote(from: p0) }
    _ = \DatasetNote.note as WritableKeyPath<DatasetNote, String>
    _ = \FileReading.doubtfulCells as WritableKeyPath<FileReading, Int?>
    _ = \FileReading.firstDoubtful as WritableKeyPath<FileReading, [FileReading.InvalidCell]?>
    _ = \FileReading.hints as WritableKeyPath<FileReading, [String]?>
    _ = \Grant.coolDownUntil as WritableKeyPath<Grant, Date?>
    _ = \ImportOutcome.reading as WritableKeyPath<ImportOutcome, FileReading?>
}
