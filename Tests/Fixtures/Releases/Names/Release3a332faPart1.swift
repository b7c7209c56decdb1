// Written by record-names. It only has to compile.

import CheckClient
import Foundation

@available(*, deprecated)
func namesOf3a332faPart1() {
    _ = AccountContacts.self
    _ = \AccountContacts.datasets as WritableKeyPath<AccountContacts, [ContactRecord]>
    _ = \AccountContacts.doNotContact as WritableKeyPath<AccountContacts, Bool>
    _ = { (p0: any Decoder) in _ = try AccountContacts(from: p0) }
    _ = { (p0: String) in let _: Call<AccountContacts> = Call<AccountContacts>.contacts(of: p0) }
    let _: Call<Page<MarkedAccount>> = Call<Done>.doNotContact
    _ = { (p0: String, p1: String) in let _: Call<DatasetNote> = Call<DatasetNote>.markDoNotContact(p0, accountID: p1) }
    _ = { (p0: String) in let _: Call<Done> = Call<Done>.mayContact(p0) }
    _ = { (p0: String, p1: [String]?) in
        let _: Call<Page<DatasetItem>> = Call<Page<DatasetItem>>.notContactedRows(p0, only: p1)
    }
    _ = { (p0: String, p1: String, p2: String, p3: Int) in
        let _: Call<DatasetNote> = Call<DatasetNote>.replaceNote(p0, accountID: p1, text: p2, revision: p3)
    }
    _ = { (p0: String, p1: String) in let _: Call<DatasetNote> = Call<DatasetNote>.showNote(p0, accountID: p1) }
    _ = ContactRecord.self
    _ = \ContactRecord.contactedAt as WritableKeyPath<ContactRecord, Date?>
    _ = \ContactRecord.contactedBy as WritableKeyPath<ContactRecord, String?>
    _ = \ContactRecord.dataset as WritableKeyPath<ContactRecord, String>
    _ = { (p0: any Decoder) in _ = try ContactRecord(from: p0) }
    _ = \ContactRecord.note as WritableKeyPath<ContactRecord, String>
    _ = Dataset.Group.self
    _ = \Dataset.Group.ending as WritableKeyPath<Dataset.Group, String?>
    _ = \Dataset.Group.fault as WritableKeyPath<Dataset.Group, String?>
    _ = { (p0: any Decoder) in _ = try Dataset.Group(from: p0) }
    _ = \Dataset.Group.source as WritableKeyPath<Dataset.Group, String>
    _ = \Dataset.Group.title as WritableKeyPath<Dataset.Group, String?>
    _ = Dataset.Members.self
    _ = { (p0: any Decoder) in _ = try Dataset.Members(from: p0) }
    _ = \Dataset.Members.left as WritableKeyPath<Dataset.Members, Int>
    _ = \Dataset.Members.new as WritableKeyPath<Dataset.Members, Int>
    _ = \Dataset.Members.optedOut as WritableKeyPath<Dataset.Members, Int?>
    _ = \Dataset.Members.since as WritableKeyPath<Dataset.Members, Date?>
    _ = \Dataset.contacted as WritableKeyPath<Dataset, Int?>
    _ = \Dataset.fromIDs as WritableKeyPath<Dataset, [String]?>
    _ = \Dataset.groups as WritableKeyPath<Dataset, [Dataset.Group]?>
    _ = \Dataset.members as WritableKeyPath<Dataset, Dataset.Members?>
    _ = \Dataset.notes as WritableKeyPath<Dataset, Int?>
    _ = \Dataset.sources as WritableKeyPath<Dataset, [String]?>
    _ = \DatasetNote.contactedBy as WritableKeyPath<DatasetNote, String?>
    _ = \DatasetNote.doNotContact as WritableKeyPath<DatasetNote, Bool?>
    _ = \DatasetNote.elsewhere as WritableKeyPath<DatasetNote, [ContactRecord]?>
    _ = \DatasetNote.revision as WritableKeyPath<DatasetNote, Int?>
    _ = MarkedAccount.self
    _ = \MarkedAccount.account as WritableKeyPath<MarkedAccount, String>
    _ = \MarkedAccount.accountID as WritableKeyPath<MarkedAccount, String>
    _ = { (p0: any Decoder) in _ = try MarkedAccount(from: p0) }
    _ = \MarkedAccount.markedAt as WritableKeyPath<MarkedAccount, Date>
    _ = \MarkedAccount.markedBy as WritableKeyPath<MarkedAccount, String?>
}
