import Foundation
import TestSupport

extension JSON {
    /// Whether it equals an older answer, apart from added fields.
    ///
    /// - Parameter mayAddTicks: whether a row may gain the flag `contactedElsewhere`.
    func extends(_ old: JSON, mayAddTicks: Bool) -> Bool {
        switch (self, old) {
        case (.object(let fields), .object(let old)):
            old.allSatisfy { key, value in
                if mayAddTicks, key == "flags", let flags = fields[key]?.string, flags.contains("contactedElsewhere") {
                    let others = flags.split(separator: " ").filter { $0 != "contactedElsewhere" }
                    return flags == value.string || others.joined(separator: " ") == value.string
                }
                // Release 84331f4 gave a row the newest of its checks, and the manual corrects that to the oldest.
                return key == "checkedAt" && value != ""
                    ? fields[key] != "" && fields[key]?.string ?? "~" <= value.string ?? ""
                    : fields[key]?.extends(value, mayAddTicks: mayAddTicks) == true
            }
        case (.array(let items), .array(let old)): items.elementsEqual(old) { $0.extends($1, mayAddTicks: mayAddTicks) }
        default: self == old
        }
    }
}
