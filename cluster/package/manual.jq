# Turns `dmcheck --experimental-dump-help` into manual pages. Each page starts with a line `.TH NAME`.

def escape: split("\\") | join("\\e") | split("-") | join("\\-") | split("\n") | map("\\&" + .) | join("\n");
def children: .subcommands // [] | map(select(.commandName != "help"));
def commands: ., (children[] | commands);
def words: (.superCommands // []) + [.commandName];
def arguments: .arguments // [] | map(select(.shouldDisplay));
def spelling:
    [(.preferredName // empty | (if .kind == "long" then "--" else "-" end) + .name),
     (select(.kind != "flag") | .valueName | ascii_upcase)]
    | join(" ");
def usage: spelling + (if .isRepeating then "..." else "" end);
# A paragraph with line breaks is a table or an example, and keeps them.
def paragraph: ".PP", if contains("\n") then ".nf", escape, ".fi" else escape end;

.command | commands
| ".TH \(words | join("-") | ascii_upcase) 1 \($date) \"dmcheck \($version)\"", ".nh", ".ad l",
  ".SH NAME", "\(words | join("-")) \\- \(.abstract | escape)",
  ".SH SYNOPSIS", ".B \(words | join(" "))",
  ([(arguments[] | if .isOptional then "[\(usage)]" else usage end), (select(children != []) | "COMMAND")]
   | join(" ") | escape),
  (.discussion // empty | ".SH DESCRIPTION", (split("\n\n")[] | paragraph)),
  ".SH OPTIONS",
  (arguments[] | ".TP", ".B \(spelling | escape)", (.abstract // empty | escape),
   (select(.kind != "flag") | .defaultValue // empty | "Default: \(.)." | escape)),
  (children | select(. != []) | ".SH COMMANDS", (.[] | ".TP", ".BR \(words | join("-")) (1)", (.abstract | escape))),
  (.superCommands // empty | ".SH SEE ALSO", ".BR \(join("-")) (1)")
