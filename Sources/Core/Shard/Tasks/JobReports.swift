import Coding
import ShardMessages
import ShardStore
import Values

/// The progress of a shard's jobs, from state version 6 on. It outlasts them, so that their callers get the totals.
struct JobReports {
    /// `job` is the job's number until it ends.
    static let table: String = """
        CREATE TABLE job_reports(
            number INTEGER PRIMARY KEY, id INTEGER NOT NULL, service TEXT NOT NULL, job INTEGER,
            users INTEGER NOT NULL, remaining INTEGER NOT NULL, queued INTEGER NOT NULL
        ) STRICT;
        """

    let sql: StatementCache

    func hasBegun(_ id: JobID, for service: ServiceName) throws -> Bool {
        try sql.exists("SELECT 1 FROM job_reports WHERE id = ? AND service = ?", id.proxy, service)
    }

    func begin(_ job: Job, as id: JobID) throws {
        try sql.run(
            "INSERT INTO job_reports VALUES(NULL, ?1, ?2, ?3, ?4, ?4, 0)", id.proxy,
            job.marking.service, job.number, job.lastUID)
        try sql.run(
            "DELETE FROM job_reports WHERE job IS NULL AND number <= (SELECT max(number) FROM job_reports) - ?",
            Limits.jobReports)
    }

    /// Notes a step of the job. It has ended if its cursor is at its last user.
    func noteStep(of job: Job, queued: Int) throws {
        try sql.run(
            "UPDATE job_reports SET remaining = ?2, queued = queued + ?3, job = iif(?2 > 0, job, NULL) WHERE job = ?1",
            job.number, job.lastUID - job.cursor, queued)
    }

    /// `nil` if no job has the id.
    func progress(of id: JobID) throws -> JobProgress? {
        try sql.first(
            "SELECT sum(users), sum(remaining), sum(queued) FROM job_reports WHERE id = ? GROUP BY id",
            id.proxy
        ) { row in
            var progress = JobProgress()
            (progress.users, progress.remaining, progress.queued) = try (row[0], row[1], row[2])
            return progress
        }
    }
}
