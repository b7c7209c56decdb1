# shellcheck shell=bash
# shellcheck disable=SC2154  # log is set by steps.sh
# The part of Scripts/test that says where the time went, and how long CI would take on a slow machine.

# The slowest machine that CI gets: its cores, and its processor time for `fixed_compilation`.
slowest_cores=2 slowest_compilation_milliseconds=1950
# CI is stopped after 90 minutes.
warning_minutes=75
# A shared machine changes its speed within minutes.
seconds_between_samples=240

# measured FILE COMMAND ...: runs a command, and writes the milliseconds of processor time that it took to the file. That
# includes every process that was waited for, but no daemon.
measured() (
    file=$1 status=0 total=0
    ("${@:2}") || status=$?
    times >"$file"
    for time in $(<"$file"); do
        [[ $time =~ ^([0-9]+)m([0-9]+).([0-9]{3})s$ ]] || continue
        total=$((total + 60000 * BASH_REMATCH[1] + 10#${BASH_REMATCH[2]}${BASH_REMATCH[3]}))
    done
    echo $total >"$file"
    exit $status
)

# Always the same work, so that its time shows the speed of the machine. If you change it, scale the figure above.
fixed_compilation() {
    local number
    for number in {1..12}; do
        echo "public struct Record$number: Codable, Hashable { var name: String, counts: [Int: String], weight: Double? }"
    done | swiftc -O -parse-as-library -module-name Fixed -c -o "$log/fixed.o" -
}

# Times the fixed compilation again and again, for as long as the script lives.
sample_speed() {
    exec &>/dev/null
    : >"$log/samples"
    while kill -0 $$; do
        if measured "$log/sample" fixed_compilation; then cat "$log/sample" >>"$log/samples"; fi
        sleep $seconds_between_samples
    done
}

# Prints the ticks in which the machine's cores have idled, and all their ticks.
core_ticks() {
    local user nice system idle disk interrupts soft stolen
    read -r _ user nice system idle disk interrupts soft stolen _ </proc/stat
    echo $((idle + disk)) $((user + nice + system + idle + disk + interrupts + soft + stolen))
}

# idle_percent IDLE ALL: the share in which the cores have idled since `core_ticks` printed these.
idle_percent() {
    local idle all
    read -r idle all < <(core_ticks)
    echo $((all > $2 ? 100 * (idle - $1) / (all - $2) : 0))
}

# Adds up the numbers in these files.
sum_of() { awk '{ sum += $1 } END { printf "%d\n", sum }' "$@" </dev/null; }

# as_suite NAME COMMAND ...: runs tests that are not Swift's, and prints their time as Swift Testing does.
as_suite() {
    local began=$SECONDS status=0 outcome=passed
    "${@:2}" || { status=$? outcome=failed; }
    echo "- Suite \"$1\" $outcome after $((SECONDS - began)) seconds."
    return $status
}

# slowest_suites FILE ...: the ten that took longest. The files are the outputs of steps whose suites run in turn. A suite
# does not count the time of those within it.
slowest_suites() {
    awk '
        FNR == 1 { step = FILENAME; sub(/.*\//, "", step); sub(/\.output$/, "", step); depth = 0 }
        / Suite .* started\.$/ { inner[++depth] = 0 }
        / Suite .* (passed|failed) after [0-9.]+ seconds?/ {
            name = seconds = $0
            sub(/^[^ ]* +Suite +"?/, "", name); sub(/"? (passed|failed) after [0-9.]+ second.*/, "", name)
            sub(/.* (passed|failed) after /, "", seconds)
            printf "%6d s  %s: %s\n", seconds - (depth ? inner[depth] : 0), step, name
            if (depth) inner[--depth] += seconds
        }' "$@" </dev/null | sort -rn | head -n 10 | cut -c 1-130 || true
}

# slowest_minutes SECONDS IDLE_PERCENT PROCESSOR_MILLISECONDS SAMPLE_MILLISECONDS: what such a run takes on the slowest machine.
# The waiting stays as it is, and the work grows as the fixed compilation does.
slowest_minutes() {
    local waiting=$(($1 * $2 / 100)) working=$(($3 * slowest_compilation_milliseconds / $4 / slowest_cores / 1000))
    echo $(((waiting + working + 30) / 60))
}

# show_forecast SECONDS IDLE_PERCENT PROCESSOR_MILLISECONDS
show_forecast() {
    local sample minutes
    [[ -f $log/samples ]] || return 0
    [[ -s $log/samples ]] || { echo 'no estimate for the slowest machine: the fixed compilation has not succeeded'; return 0; }
    sample=$(($(sum_of "$log/samples") / $(wc -l <"$log/samples")))
    ((sample > 0)) || return 0
    minutes=$(slowest_minutes "$@" $sample)
    echo "on the slowest machine: about $minutes minutes (a fixed compilation takes $slowest_compilation_milliseconds ms there, and $sample ms here)"
    ((minutes <= warning_minutes)) || echo "warning: that is over $warning_minutes minutes, and CI is stopped after 90"
}
