/// The version of the program.
package enum ProgramVersion {
    /// `Scripts/package` reads this line, and requires a release's Git tag to be `v` followed by this version.
    package static let text: String = "0.12.0"
}
