import API
import Pages
import Testing
import Values

@Suite("How the console writes days and commands")
struct PageWordsTests {
    @Test("a day has its year only if that is another one")
    func days() {
        let november = Timestamp(milliseconds: 1_701_302_399_000)
        #expect(PlainWords.day(november, seenAt: november.adding(seconds: 30 * 86_400)) == "29 November")
        #expect(PlainWords.day(november, seenAt: november.adding(seconds: 40 * 86_400)) == "29 November 2023")
    }

    @Test(
        "a folder is one word of the command",
        arguments: [
            ("/srv/dmcheck-data", "/srv/dmcheck-data"), ("/home/a b/$x", "'/home/a b/$x'"),
            ("/Ann's", #"'/Ann'\''s'"#),
        ])
    func folders(folder: String, word: String) {
        #expect(folder.shellWord == word)
    }
}
