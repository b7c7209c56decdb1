import API
import Values

/// The form that makes a dataset of a file, a link or names. `upload.js` fills its preview.
struct StartForm {
    let setup: ConsoleSetup
    /// The dataset whose corrected file is loaded.
    var replaced: Dataset?
    /// Whether all its accounts have refused.
    var isOfRefusals: Bool = false

    /// What a text without a byte-order mark may be saved in, by iconv's names.
    private static let encodings: [(name: String, use: String)] = [
        ("UTF-8", "Unicode"), ("Windows-1252", "Western European"), ("Windows-1250", "Central European"),
        ("Windows-1257", "Baltic"), ("Windows-1251", "Cyrillic"), ("KOI8-R", "Cyrillic"), ("Windows-1253", "Greek"),
        ("Windows-1254", "Turkish"), ("Windows-1255", "Hebrew"), ("Windows-1256", "Arabic"), ("Windows-874", "Thai"),
        ("Windows-1258", "Vietnamese"), ("Shift_JIS", "Japanese"), ("EUC-JP", "Japanese"), ("CP949", "Korean"),
        ("GB18030", "Simplified Chinese"), ("Big5", "Traditional Chinese"), ("Macintosh", "Western European on a Mac"),
        ("UTF-16LE", "Unicode"), ("UTF-16BE", "Unicode"),
    ]

    var html: HTML {
        let encodings: [HTML] = Self.encodings.map { name, use in
            """
            <option value="\(name == "UTF-8" ? "" : name)">\(use) (\(name))</option>
            """
        }
        let asked: [String] = replaced?.questions ?? [Question.dm.rawValue]
        let choices: [HTML] = Question.allCases.map(\.rawValue).map { name in
            """
            <label class="check"><input type="checkbox" name="ask" value="\(name)"\(asked.contains(name) ? " checked" : "")>\
            \(PlainWords.question(name))</label>
            """
        }
        let group: String = replaced?.groupsInWords.map { " Each check still reads \($0)." } ?? ""
        let heading: HTML =
            replaced == nil
            ? isOfRefusals ? Self.aboutRefusals : "<h2>Which accounts do you want to check?</h2>"
            : """
            <h2>The corrected file</h2><p>It takes the place of all rows. Accounts that stay keep their answers, their \
            history, their contacts and their notes, and new ones are checked.\(group)</p>
            """
        let followers: HTML = #"<button id="followers" type="button">Check my followers</button>"#
        let unlessChecking: String = isOfRefusals ? " hidden" : ""
        let refused: HTML = Self.chooser("refused", "Who has refused?", isOfRefusals ? ["all"] : replaced?.refused)
        let contacted: HTML = Self.chooser("contacted-column", "Who was contacted?", replaced?.contactedColumn)
        return """
            <section id="upload" class="card" data-own \(setup.attributes) data-replaces="\(replaced?.name ?? "")" \
            data-encoding="\(replaced?.encoding ?? "")">\(heading)
            <form id="upload-form"><div id="writers"\(unlessChecking)>\(Self.senders(replaced?.from ?? [], followers))</div><div class="sources">
            <label id="drop" for="file">Or drop a spreadsheet here, or choose one.<input id="file" type="file">
            <small>Excel (.xlsx), CSV, TSV or JSON. Only organisers see its columns.</small></label>
            <div><label for="pasted">Or paste names, or up to 20 links to Bluesky: lists, starter packs, followers, follows, or a post's likes or reposts</label>
            <textarea id="pasted" rows="3" spellcheck="false" placeholder="@alice.bsky.social @bob.example.com"></textarea>
            <div class="buttons"><button id="read" type="button" class="quiet">Read</button></div></div></div>
            <p id="reading" role="status"></p><div class="fields">
            <div id="sheets" hidden><label for="sheet">Sheet</label><select id="sheet"></select></div>
            <div id="sheet-names" hidden><label for="sheet-name">Name of the sheet</label><input id="sheet-name" type="text"></div>
            <div id="header-rows" hidden><label for="header-row">Row of the headings, or “none”</label><input id="header-row" type="text" placeholder="found by itself"></div>
            <div id="encodings" hidden><label for="encoding">Encoding of the file</label><select id="encoding">\(encodings)</select></div></div>
            <div id="preview" hidden><div class="fields">
            <div><label for="column">Column of accounts</label><select id="column" required></select></div>
            <div><label for="id-column">Column of their ids</label><select id="id-column"></select></div>
            <div><label for="title">Title</label><input id="title" type="text" maxlength="200" required></div></div>
            <div id="records" class="fields">\(refused)\(contacted)</div><ul id="findings" class="note"></ul>
            <div id="first-rows" class="wide" tabindex="0"></div>
            <fieldset id="questions"\(unlessChecking)><legend>Questions</legend>\(choices)
            <label class="check"><input id="details" type="checkbox"\(replaced?.details == true ? " checked" : "")>Add names, bios and counts</label></fieldset>
            \(Self.costOfX)<div class="buttons"><button id="start">\(isOfRefusals ? "Mark them" : "Start")</button></div></div></form></section>
            """
    }

    private static let aboutRefusals: HTML = """
        <h2>Add a list of people who have refused</h2><p>It becomes a dataset, and work lists leave its people out at once. \
        They appear above when their accounts have been looked up.</p>
        """

    /// `records.js` fills it.
    private static func chooser(_ id: String, _ label: String, _ chosen: [String]?) -> HTML {
        """
        <div><label for="\(id)">\(label)</label><select id="\(id)" data-chosen="\((chosen ?? []).joined(separator: "\n"))"></select>\
        <div id="\(id)-places"></div></div>
        """
    }

    /// The field for a dataset's senders, which `senders.js` reads.
    static func senders(_ names: [String], _ button: HTML) -> HTML {
        """
        <div class="fields sender"><div><label for="senders">Who will write?</label>\
        <input id="senders" type="text" value="\(names.joined(separator: ", "))" placeholder="you.bsky.social" \
        maxlength="4000" spellcheck="false" autocapitalize="none" aria-describedby="about-senders"></div>\
        <div class="buttons">\(button)</div></div>
        <p id="about-senders" class="note">Your account on Bluesky, or up to \(CommonLimits.senders) with commas. Many people accept \
        messages only from accounts that they follow. If this is empty, the answers are for a stranger. \
        Only organisers, and volunteers that you vouch for, learn it.</p>
        """
    }

    private static var costOfX: HTML {
        """
        <div id="cost" class="advice" hidden data-cents="\(String(Platform.x.definition.terms.centsPerUser))">
        <p id="price"></p>\(termsOfX)
        <label class="check"><input id="agreed" type="checkbox">I have read the price and the terms</label></div>
        """
    }

    static let termsOfX: HTML = """
        <p>Only somebody who runs dmcheck with their own X developer account can check them, and that person pays. \
        <a href="https://github.com/xdevplatform/docs/blob/main/developer-terms/policy.mdx">X's developer policy</a> forbids \
        pooling several people's keys for one list, passing on more than ids, and bulk messages.</p>
        """
}
