import API
import HTTPServer

/// The files in `Assets`, which are compiled into the program.
package enum Assets {
    package static func page(at path: RoutePath, _ summary: String) -> WebPage {
        WebPage(path: path, summary: summary, reply: .text("*/*", "A script, a style sheet or an image")) { visit in
            guard let asset = all[visit.parameters[0]] else { throw HTTPProblem.notFound() }
            return asset
        }
    }

    private static let all: [String: Answer] = {
        let script: String = "text/javascript; charset=utf-8"
        let style: String = "text/css; charset=utf-8"
        return [
            "actions.js": .text(200, script, PackageResources.actions_js),
            "answers.js": .text(200, script, PackageResources.answers_js),
            "api.js": .text(200, script, PackageResources.api_js),
            "backup.js": .text(200, script, PackageResources.backup_js),
            "bluesky.js": .text(200, script, PackageResources.bluesky_js),
            "changes.js": .text(200, script, PackageResources.changes_js),
            "checking.js": .text(200, script, PackageResources.checking_js),
            "client.js": .text(200, script, PackageResources.client_js),
            "columns.js": .text(200, script, PackageResources.columns_js),
            "common.js": .text(200, script, PackageResources.common_js),
            "console.js": .text(200, script, PackageResources.console_js),
            "contacts.js": .text(200, script, PackageResources.contacts_js),
            "curve.js": .text(200, script, PackageResources.curve_js),
            "duties.js": .text(200, script, PackageResources.duties_js),
            "followers.js": .text(200, script, PackageResources.followers_js),
            "group.js": .text(200, script, PackageResources.group_js),
            "identity.js": .text(200, script, PackageResources.identity_js),
            "layout.js": .text(200, script, PackageResources.layout_js),
            "lists.js": .text(200, script, PackageResources.lists_js),
            "live.js": .text(200, script, PackageResources.live_js),
            "madeup.js": .text(200, script, PackageResources.madeup_js),
            "network.js": .text(200, script, PackageResources.network_js),
            "notes.js": .text(200, script, PackageResources.notes_js),
            "picture.js": .text(200, script, PackageResources.picture_js),
            "private.js": .text(200, script, PackageResources.private_js),
            "progress.js": .text(200, script, PackageResources.progress_js),
            "rows.js": .text(200, script, PackageResources.rows_js),
            "senders.js": .text(200, script, PackageResources.senders_js),
            "table.js": .text(200, script, PackageResources.table_js),
            "tabs.js": .text(200, script, PackageResources.tabs_js),
            "thanks.js": .text(200, script, PackageResources.thanks_js),
            "ticks.js": .text(200, script, PackageResources.ticks_js),
            "ties.js": .text(200, script, PackageResources.ties_js),
            "timer.js": .text(200, script, PackageResources.timer_js),
            "upload.js": .text(200, script, PackageResources.upload_js),
            "volunteer.js": .text(200, script, PackageResources.volunteer_js),
            "words.js": .text(200, script, PackageResources.words_js),
            "icon.svg": .text(200, "image/svg+xml", PackageResources.icon_svg),
            "console.css": .text(200, style, PackageResources.console_css),
            "style.css": .text(200, style, PackageResources.style_css),
            "dataset.css": .text(200, style, PackageResources.dataset_css),
            "picture.css": .text(200, style, PackageResources.picture_css),
            "ring.css": .text(200, style, PackageResources.ring_css),
        ]
    }()
}
