import HashRing
import ShardMessages

/// Makes the catalog and the other shards agree about datasets, when their copies are of different moments.
///
/// A dataset survives if the catalog and every shard hold it whole. It gets the newest terms that any of them has.
struct DatasetRecovery: UsesChannels, UsesDatasets {
    let stores: Stores

    private var catalog: DatasetCatalog { datasets.catalog }

    func repeatTerms(to peer: ShardID) throws {
        for record in try catalog.publishedRecords() {
            if let terms = record.terms { channels.emit(.datasetChanged(record.id, terms), to: peer) }
        }
        guard peer == DatasetID.catalog else { return }
        for part in datasets.wholeParts {
            let end: Int = try datasets.tables.endOfRows(of: part.id)
            channels.emit(.recovery(.dataset(part.id, part.terms, endOfRows: end)), to: peer)
        }
    }

    // MARK: In the catalog

    /// Uses up the ids that lost uploads may have had. New ids follow the highest that was dropped.
    func skipIDs() throws {
        try datasets.drop(DatasetID(rawValue: catalog.lastID().rawValue + LastRecovery.skippedNumbers))
    }

    /// Learns what another shard knows of a dataset, so that no version of its terms and no row number is used twice.
    func catchUp(_ id: DatasetID, terms: DatasetTerms?, endOfRows: Int) throws {
        guard var record = try catalog.record(id), var part = datasets.whole(id) else { return }
        part.addedRows = max(part.addedRows, endOfRows - PrivateLeasing.firstAddedRow)
        datasets.save(part)
        guard let terms, terms.version > record.terms?.version ?? 0 else { return }
        record.terms = terms
        record.questions = terms.questions
        try catalog.save(record)
        datasets.announce(terms, of: id)
    }

    /// Takes back the readings of a group that ended after the catalog was copied, so that one is due again.
    ///
    /// The shards that were copied before such a reading lack its new members, and would show the others as having left.
    func forgetReadings(after copied: DatasetRecord) throws {
        let group = copied.terms?.group
        try datasets.reviseTerms(of: copied.id) { terms in
            guard let newest = terms.group, newest.reading != group?.reading else { return }
            // Sources that were changed or erased meanwhile must not come back.
            let hasSameSources = newest.edition == group?.edition && newest.sources.count == group?.sources.count
            if hasSameSources { terms.group = group } else { terms.group?.discardLastReading() }
        }
    }

    /// Uploads that are under way are dropped too, because rows that they have stored may be lost.
    func dropDatasets(thatDifferFrom inventory: ShardInventory) throws {
        let whole: Set<DatasetID> = try Set(catalog.publishedIDs()).intersection(inventory.wholeDatasets)
        let known: Set<DatasetID> = try Set(catalog.allIDs() + inventory.wholeDatasets + inventory.partialDatasets)
        for id in known.subtracting(whole).sorted() {
            try catalog.deleteKeepingNotes(id)
            _ = try datasets.dropEverywhere(id)
        }
    }
}
