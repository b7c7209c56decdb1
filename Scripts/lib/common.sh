# shellcheck shell=bash
# Shared by all scripts: messages and the build. packages.sh installs packages, and cluster.sh adds local clusters.

set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# shellcheck disable=SC2034  # the scripts' own
default_dir=.cluster

source "$(dirname "${BASH_SOURCE[0]}")/packages.sh"

# The nodes of the scripts are on this machine, which no proxy reaches.
export no_proxy="127.0.0.1,localhost,${no_proxy:-${NO_PROXY:-}}"

fail() {
    printf '%s: %s\n' "$(basename "$0")" "$*" >&2
    exit 1
}

wrong_usage() {
    printf '%s: %s (try --help)\n' "$(basename "$0")" "$*" >&2
    exit 2
}

say() {
    printf '%s\n' "$*" >&2
}

# Replaces the last line of the terminal at descriptor 1. The text is cut to fit, because a wrapped line cannot be
# replaced.
write_over() {
    local size
    # Descriptor 1 of the command in $( ) is not the terminal.
    { size=$(stty size <&3 2>/dev/null) || size='0 0'; } 3>&1
    local columns=${size#* }
    ((columns > 0)) || columns=80
    printf '\r\033[K%s' "${1:0:columns-1}"
}

# The comment block at the top of the calling script is its help.
show_help() {
    sed -n '2,/^$/{/^$/d;s/^# \{0,1\}//;p}' "$0"
    exit 0
}

is_ci() { [[ ! ${CI:-} =~ ^(|0|false)$ ]]; }

# leave_out CHECK REMEDY: says that this machine cannot run a check. Under CI that is a failure.
# Scripts/test collects the lines in the file DMCHECK_LEFT_OUT, for its summary.
leave_out() {
    echo "left out: $1; $2" | tee -a "${DMCHECK_LEFT_OUT:-/dev/null}" >&2
    ! is_ci || { say "under CI, a check that is left out is a failure"; return 1; }
}

# Builds the program, and other products that are named: build [PRODUCT ...]. Sets `binary`.
# DMCHECK_BIN=FILE names a program that is built already: then nothing is built.
# shellcheck disable=SC2120  # most scripts need the program alone
build() {
    local product
    if [[ -z ${DMCHECK_BIN:-} ]]; then
        for product in dmcheck "$@"; do build_product "$product"; done
    fi
    binary=${DMCHECK_BIN:-$root/.build/release/dmcheck}
    [[ -x $binary ]] || fail "no program at $binary"
}

require_swift() {
    command -v swift >/dev/null || fail "no swift on the PATH: install Swift 6.3 or later (https://www.swift.org/install/linux)"
}

# `swift build` with the settings that all scripts share, so that none of them builds again what another has built.
# DMCHECK_BUILD_LIMIT: the seconds that it may take.
swift_build() {
    # SwiftPM looks for the toolchain's libraries beside its compiler.
    local toolchain=$root/.build/toolchain libraries
    libraries=$(swiftc -print-target-info | sed -n 's|.*"runtimeResourcePath": "\(.*\)/swift".*|\1|p')
    mkdir -p "$toolchain/bin"
    ln -sfn "$libraries" "$toolchain/lib"
    cmp -s "$root/Scripts/lib/swiftc" "$toolchain/bin/swiftc" || cp "$root/Scripts/lib/swiftc" "$toolchain/bin/swiftc"
    # A plan that is kept from a build with `--product` would build every product of every dependency.
    SWIFT_EXEC=$toolchain/bin/swiftc SWIFT_EXEC_MANIFEST=$(command -v swiftc) DMCHECK_SOURCES=$root/Sources \
        timeout --foreground "${DMCHECK_BUILD_LIMIT:-0}" \
        swift build --package-path "$root" -c release -debug-info-format none --disable-build-manifest-caching "$@"
}

# announce_build SECONDS: before a first build, says how long it takes. SECONDS is its processor time on a fast machine.
# Sets `build_estimate`.
announce_build() {
    build_estimate=''
    [[ ! -e $root/.build/release/dmcheck ]] || return 0
    # The largest modules are built one after the other, so more than three cores hardly help.
    local cores minutes
    cores=$(nproc)
    minutes=$(($1 / 60 / (cores < 3 ? cores : 3) + 1))
    build_estimate="$minutes to $((2 * minutes)) minutes"
    say "The first build takes $build_estimate on this machine. Later runs start at once."
}

# Builds only if a source has changed, because even an empty build reads all packages first.
build_product() {
    # Package.resolved is not a source: the first build writes it.
    local stamp=$root/.build/built-$1 sources=("$root/Package.swift" "$root/Sources")
    [[ $1 == dmcheck ]] || sources+=("$root/Tests")
    if [[ -x $root/.build/release/$1 && -f $stamp && -z $(find "${sources[@]}" -newer "$stamp" -print -quit) ]]; then return; fi
    require_swift
    install_missing
    announce_build 1150
    mkdir -p "$root/.build"
    touch "$stamp.new"
    swift_build --product "$1" 2>&1 | show_build "$1" "$root/.build/$1.log" \
        || fail "the build failed; its output is in $root/.build/$1.log"
    mv "$stamp.new" "$stamp"
}

# show_build PRODUCT FILE: shows a build's time and errors, and saves its whole output in FILE.
# SwiftPM's count of steps is no measure of progress: the last tenth of them takes over half of the time.
show_build() {
    local terminal='' part line='' status began=$SECONDS shown=-1 seconds text
    [[ ! -t 2 || ${TERM:-} == dumb ]] || terminal=yes
    : >"$2"
    while true; do
        seconds=$((SECONDS - began))
        printf -v text 'building %s: %d:%02d so far%s' "$1" $((seconds / 60)) $((seconds % 60)) \
            "${build_estimate:+, of $build_estimate}"
        if [[ $terminal ]]; then
            ((seconds == shown)) || write_over "$text" >&2
        elif ((shown < 0 || seconds / 60 != shown / 60)); then
            say "$text"
        fi
        shown=$seconds
        # A large module is silent for minutes. After a time-out, whose status is above 128, the line is not complete.
        status=0
        IFS= read -r -t 1 part || status=$?
        line+=$part
        ((status <= 128)) || continue
        [[ -z $line ]] || printf '%s\n' "$line" >>"$2"
        if [[ $line == *'error: '* ]]; then
            [[ -z $terminal ]] || write_over '' >&2
            say "$line"
        fi
        line=''
        ((status == 0)) || break
    done
    [[ -z $terminal ]] || write_over '' >&2
}

# The paths of the shared libraries of `binary` that match a pattern.
libraries() { ldd "$binary" | awk '$2 == "=>" { print $3 }' | grep -E "$1"; }

# Those that come with Swift.
swift_runtime() {
    local core
    core=$(libraries '/libswiftCore\.so$') && libraries . | grep -F "${core%/*}/"
}

# The value of an option: value_of "$@".
value_of() {
    [[ $# -gt 1 && -n $2 ]] || wrong_usage "$1 needs a value"
    printf '%s' "$2"
}

# Resolves a path against the caller's directory.
absolute() {
    case $1 in
        /*) printf '%s\n' "$1" ;;
        *) printf '%s/%s\n' "$PWD" "$1" ;;
    esac
}

# Groups of tests that Scripts/test and Scripts/dev/sanitize run separately.
#
# Suites that occupy all threads for a minute. Network tests beside them would time out.
# shellcheck disable=SC2034  # the scripts' own
long_computations='^(ConsensusTests|MembershipTests|HashRingTests|ClusterSimulationTests|ChecksTests)\.|^WireTests\.HourTests'
# Suites that start real nodes or depend on real time. They run one at a time.
# shellcheck disable=SC2034  # the scripts' own
real_processes='^(ChaosTests|ClusterTests\.RealNodes|NodeTests\.SlowSenderTests)'
