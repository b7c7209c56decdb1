# shellcheck shell=bash
# The part of Scripts/test that runs steps, also side by side, and reports on them.
#
# A step has its files in the folder `log`: NAME.output from its start, and NAME.processor and NAME.result from its end. The
# file `steps` lists the names, and each *.xml is a report of Swift Testing.
# If `is_verbose` is set, each step's output is shown as it comes.

source "$(dirname "${BASH_SOURCE[0]}")/common.sh"
source "$(dirname "${BASH_SOURCE[0]}")/timing.sh"

note_pattern='^note: see the findings of '
# Swift Testing's usual line for a test that has passed. It only shows the progress.
passed_pattern=' Test ("|\w+\().* passed after '
is_verbose='' terminal='' lanes=()

begin_steps() {
    log=$(mktemp -d)
    : >"$log/steps"
    read -ra ticks_at_start < <(core_ticks)
    export DMCHECK_LEFT_OUT=$log/left-out
    trap 'stop_lanes; rm -rf "$log"' EXIT
    trap 'exit 130' INT
    [[ ! -t 1 || ${TERM:-} == dumb ]] || terminal=yes
    [[ $is_verbose ]] || { show_progress & reporter=$!; }
}

# step NAME COMMAND ...: runs a command, and prints a line with its result. Its output follows unless it has passed.
step() {
    local name=$1 output=$log/$1.output began=$SECONDS result=passed report
    shift
    : >"$output"
    echo "$name" >>"$log/steps"
    if [[ $is_verbose ]]; then
        printf '\n== %s\n' "$name"
        measured "$log/$name.processor" "$@" 2>&1 </dev/null | tee -i "$output" || result=FAILED
    else
        measured "$log/$name.processor" "$@" >"$output" 2>&1 </dev/null || result=FAILED
    fi
    if [[ $result == passed ]] && grep -q "$note_pattern" "$output"; then result=note; fi

    printf -v report '%-28s %-7s %4d s, processor %4d s' "$name" "$result" $((SECONDS - began)) \
        $(($(sum_of "$log/$name.processor") / 1000))
    echo "$report" >"$log/$name.result"
    [[ $result == passed || $is_verbose ]] || report+=$'\n'$(without_successes "$output")$'\n'
    [[ -z $terminal ]] || write_over ''
    printf '%s\n' "$report"
}

has_passed() { grep -qsE ' (passed|note) ' "$log/$1.result"; }

# advise TOOLS COMMAND ...: runs a check whose findings are only a note outside CI.
advise() { "${@:2}" || note_findings "$1"; }

# Prints a step's output without the files that were compiled and the tests that passed. After a crash or a time-out, it adds
# what was running.
without_successes() {
    # The argument of a test case can have several lines.
    awk '/ Test case passing [0-9]+ argument/, / started\.$/ { next } { print }' "$1" \
        | grep -avE '^\[[0-9/]+\] |^seed (begins|ends): |\.\.\. ok$| (Test|Suite) .*( started\.$| passed after | skipped)' || true
    ! grep -q 'Test run with' "$1" || return 0
    grep -aE ' Test .* started\.$' "$1" | tail -n 1 || true
    unfinished_seeds "$1"
}

# Reads the lines that `Seeds` prints.
unfinished_seeds() {
    awk -F ': ' '$1 == "seed begins" { running[$2]++ } $1 == "seed ends" { running[$2]-- }
        END { for (command in running) if (running[command] > 0) print "did not end: " command }' "$@"
}

# Runs a command beside the others, in a process group of its own. Sets `lane`.
start_lane() {
    set -m
    ("$@") </dev/null &
    lane=$!
    set +m
    lanes+=("$lane")
}

wait_for_lanes() {
    for lane in "${lanes[@]}"; do wait "$lane" || true; done
    lanes=()
}

# Measures the machine's speed beside all steps, for the summary. Nobody waits for this lane.
start_sampling() {
    local lanes=()
    start_lane sample_speed
    sampler=$lane
    disown "$sampler"
}

stop_lanes() {
    for lane in "${lanes[@]}" ${sampler:+"$sampler"}; do kill -- "-$lane" 2>/dev/null || true; done
    [[ -z ${reporter:-} ]] || { kill "$reporter" && wait "$reporter"; } 2>/dev/null || true
    reporter='' sampler=''
    [[ -z $terminal ]] || write_over ''
}

# until_silent SECONDS FILE COMMAND ...: runs a command, and ends it when it has written nothing to the file for so long. Unlike
# a limit on the whole time, this holds for any number of tests and seeds.
until_silent() (
    start_lane "${@:3}"
    watched=$lane
    start_lane stop_when_silent "$1" "$2" "$watched"
    trap 'kill -- "-$watched" "-$lane" 2>/dev/null || true' EXIT
    trap 'exit 130' HUP INT PIPE TERM
    wait "$watched"
)

# stop_when_silent SECONDS FILE LANE: looks at the file ten times within the limit. Looks are counted instead of seconds, so that
# a computer's sleep is no silence.
stop_when_silent() {
    local limit=$1 looks=0 size=0 previous
    while ((looks < 10)); do
        sleep "$((limit / 10)).$((limit % 10))" >/dev/null 2>&1
        previous=$size size=$(wc -c <"$2")
        looks=$((size == previous ? looks + 1 : 0))
    done
    echo "stopped after $limit s without any output"
    kill -- "-$3"
}

# Prints a running step's name, and how far it is.
progress_of() {
    local output=$log/$1.output count
    if count=$(grep -acE "$passed_pattern" "$output"); then
        echo "$1 ($count passed)"
    elif count=$(grep -ac '^seed ends: ' "$output"); then
        echo "$1 ($count seeds)"
    elif count=$(grep -acE "$module_pattern" "$output"); then
        echo "$1 ($count modules)"
    else
        echo "$1"
    fi
}

# Names the running steps: on a terminal in its last line, and otherwise once a minute.
show_progress() {
    local name running text minute=0
    while sleep 1 >/dev/null 2>&1 && kill -0 $$ 2>/dev/null; do
        [[ $terminal ]] || ((SECONDS / 60 > minute)) || continue
        minute=$((SECONDS / 60)) running=''
        while read -r name; do
            [[ -f $log/$name.result ]] || running+=", $(progress_of "$name")"
        done <"$log/steps"
        printf -v text '  %d:%02d so far%s' "$minute" $((SECONDS % 60)) "${running/#,/:}"
        if [[ $terminal ]]; then write_over "$text"; else echo "$text"; fi
    done
}

# Adds up the totals that Swift Testing and Python's unittest report. One test can have several failures.
#
# Swift Testing's report is not always XML: a message keeps its control characters, and after a crash it ends before its totals.
# With Swift Build, it has a suite for each test target. Before Swift 6.4 it has only the last, so the count is too low.
count_tests() (
    shopt -s nullglob
    awk '
        function figure(name) { return match($0, name "=\"?[0-9]+") ? digits(substr($0, RSTART, RLENGTH)) : 0 }
        function digits(text) { gsub(/[^0-9]/, "", text); return text }
        /^<testsuites>/ { unfinished++; awaited = 1 }
        /^ *<testsuite / { unfinished -= awaited; awaited = 0; tests += figure("tests") + figure("skipped") }
        /^Ran [0-9]+ tests? in / { tests += $2 }
        /^ *<testsuite |^(OK|FAILED) \(/ { skipped += figure("skipped"); failures += figure("failures") + figure("errors") }
        END {
            printf "tests: %d, skipped: %d, failures: %d\n", tests, skipped, failures
            if (unfinished) print "groups of tests that ended early, and are not counted: " unfinished
        }' "$log"/*.xml "$log"/*.output
)

show_times() {
    local idle milliseconds
    idle=$(idle_percent "${ticks_at_start[@]}")
    milliseconds=$(sum_of "$log"/*.processor)
    printf 'time: %d:%02d, processor %d:%02d; the cores idled %d %% of it\n' $((SECONDS / 60)) $((SECONDS % 60)) \
        $((milliseconds / 60000)) $((milliseconds / 1000 % 60)) "$idle"
    show_forecast $SECONDS "$idle" "$milliseconds"
}

# Prints the summary, and sets `failed` to the steps that have not passed.
summarise() {
    local name
    stop_lanes
    failed=()
    printf '\n== summary\n'
    while read -r name; do
        # A step whose lane was killed has no result.
        has_passed "$name" || failed+=("$name")
        grep -sv ' passed ' "$log/$name.result" || true
    done <"$log/steps"
    count_tests
    show_times
    [[ ! -s $DMCHECK_LEFT_OUT ]] || cat "$DMCHECK_LEFT_OUT"
    grep -ah "$note_pattern" "$log"/*.output || true
}

# The last line of a run in which no step has failed.
show_success() {
    if [[ -s $DMCHECK_LEFT_OUT ]]; then
        echo 'passed, without the checks that were left out'
    elif grep -q "$note_pattern" "$log"/*.output; then
        echo 'passed, with notes'
    else
        echo 'everything passed'
    fi
}
