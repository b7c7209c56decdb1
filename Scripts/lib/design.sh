# shellcheck shell=bash
# shellcheck disable=SC2154  # root is set by common.sh
# The part of Scripts/test that reports on the test cases of the design.

# judge_cases FILE ...: prints a line for each case that Requirements.md lists, with its title and its outcome in the output
# and the reports of Swift Testing. Fails unless all have passed. A test names its cases at the end of its title,
# "... (7.5.3, 7.5.5)", and at the start of its name, T_7_5_3_and_T_7_5_5_....
#
# Neither source is enough. `swift test` can lose a piece of the output. A report is cut short by a crash, and with Swift Build
# it has only the last test target.
judge_cases() {
    awk '
        function outcome_of(number) {
            if (seen[number, "failed"]) return "FAILED"
            if (seen[number, "reported"] && !seen[number, "reported otherwise"]) return "passed"
            if (seen[number, "started"] > seen[number, "passed"]) return "DID NOT END"
            if (seen[number, "skipped"]) return "SKIPPED"
            if (seen[number, "passed"]) return "passed"
            return has_ended ? "NO TEST" : "NOT RUN"
        }
        NR == FNR {
            if (!/^\| [0-9]+\.[0-9.]+ \|/) next
            numbers[++cases] = $2
            split($0, parts, /\*\*/)
            titles[cases] = parts[2]
            if (length(parts[2]) > width) width = length(parts[2])
            next
        }
        /^ *<testcase classname="DesignTests\./ {
            for (rest = $0; match(rest, /T(_[0-9]+)+/); rest = substr(rest, RSTART + RLENGTH)) {
                code = substr(rest, RSTART + 2, RLENGTH - 2); gsub(/_/, ".", code)
                # The element of a test that has passed is empty.
                seen[code, /\/>$/ ? "reported" : "reported otherwise"]++
            }
        }
        /^[^ ]+ +Test run with / { has_ended = 1 }
        match($0, /^[^ ]+ +Test "[^"]*\([^"()]*\)" (with [0-9]+ test cases? )?(started|passed|failed|skipped)/) {
            split(substr($0, 1, RLENGTH), parts, "\"")
            codes = parts[2]; gsub(/^.*\(|\)$/, "", codes)
            event = parts[3]; sub(/.* /, "", event)
            for (position = split(codes, named, ", "); position > 0; position--) seen[named[position], event]++
        }
        END {
            for (position = 1; position <= cases; position++) {
                outcome = outcome_of(numbers[position])
                passed += (outcome == "passed")
                printf "%-6s %-" width "s  %s\n", numbers[position], titles[position], outcome
            }
            printf "%d of %d cases passed\n", passed, cases
            exit !(cases && passed == cases)
        }' "$root/Sources/Manual/Requirements.md" "$@"
}
