import ArgumentParser
import CheckClient
import CommandIO

struct InviteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "invite", abstract: "Invite volunteers.", subcommands: [Create.self, List.self, Revoke.self])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create an invite link, for dmcheck work or a browser.")

        @Option(help: "The number of registrations that it allows.")
        var uses = 1

        @Option(help: ArgumentHelp("How long it lasts, as in 12h or 7d.", valueName: "age"))
        var expires = LengthOfTime.day

        @Flag(help: "Vouch for everybody who uses the link, so that their results count as correct.")
        var vouch: Bool = false

        @OptionGroup var secret: SecretOutput
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let call: Call<Invite> =
                vouch
                ? .createVouchingInvite(uses: uses, expiresInSeconds: expires.seconds)
                : .createInvite(uses: uses, expiresInSeconds: expires.seconds)
            var made: Invite = Invite()
            try await secret.write(asJSON: cluster.json, \.link, havingMark: "#invite=") {
                let answer: Verbatim<Invite> = try await cluster.answer(to: call)
                made = answer.value
                return answer
            }
            // The invite already exists, so an error while reading the settings is ignored. It must not look as if
            // creating the invite had failed.
            for note in notes(on: made, try? await cluster.answer(to: .settings).value) {
                Terminal.printError("dmcheck: \(note)")
            }
        }

        /// Notes for the operator: who can reach the link, whether the page for volunteers is on, and whether an invite
        /// is needed at all.
        private func notes(on invite: Invite, _ settings: Settings?) -> [String] {
            var notes: [String] = (invite.warnings ?? []).map { "warning: \($0)" }
            if invite.certificateExpired == true {
                notes.append("the link does not work in a browser until the certificate is renewed")
            } else if invite.localOnly == true {
                notes.append(
                    "the link works on this machine only; for others, set up a proxy or tunnel and name it with --public-url, "
                        + "or start the node with --http and --advertise"
                )
            } else {
                notes.append(
                    "the link works for everybody who can reach \(invite.link.split(separator: "/").prefix(2).joined(separator: "//"))"
                )
            }
            if settings?.publicPage == false {
                notes.append(
                    "the page for volunteers is off, so the link is only for \"dmcheck work LINK\"; "
                        + "for browsers: \(cluster.advice("settings set publicPage=true"))"
                )
            } else if settings?.publicPage == true {
                notes.append(
                    "the page for volunteers is on"
                        + (invite.browsersWarn == true
                            ? ", but browsers warn about its certificate; see --public-url" : ""))
            }
            if settings?.enrollment == "open" {
                notes.append(cluster.openEnrollment)
            } else if settings != nil {
                notes.append("nobody can join without an invite")
            }
            return notes
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "list",
            abstract: "List the open invites, and the latest ones that have ended.")

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try await cluster.list(.invites, TextTable("ID", "STATE", "USED", "ENDS", "VOUCHES")) {
                let state: String = [$0.state, $0.reason].compactMap(\.self).joined(separator: ": ")
                return [$0.id, state, "\($0.used) of \($0.uses)", Wording.time($0.expiresAt), $0.vouch ? "yes" : "no"]
            }
            await cluster.warnIfEnrollmentIsOpen()
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "revoke",
            abstract: "Withdraw an invite. Those who have joined with it stay.")

        @Argument(help: "The invite's id (dmcheck invite list).")
        var id: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try await cluster.perform(.revokeInvite(id), "invite \(id) is revoked")
            await cluster.warnIfEnrollmentIsOpen()
        }
    }
}

extension ClusterOptions {
    fileprivate func warnIfEnrollmentIsOpen() async {
        guard (try? await answer(to: .settings))?.value.enrollment == "open" else { return }
        Terminal.printError("dmcheck: \(openEnrollment)")
    }

    fileprivate var openEnrollment: String {
        "enrollment is open, so anybody can join without an invite, or with one that has ended; to require one: "
            + advice("settings set enrollment=invite")
    }
}
