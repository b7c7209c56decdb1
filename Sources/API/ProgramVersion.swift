/// The version of the program.
package enum ProgramVersion {
    /// `Scripts/package` reads this line. A release is the commit with the tag `v` and this text.
    package static let text: String = "0.3.0"
}
