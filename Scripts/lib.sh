# shellcheck shell=bash
# Shared by all scripts: messages, packages and the build. lib-cluster.sh adds local clusters.

set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck disable=SC2034  # the scripts' own
default_dir=.cluster
# Debian and Ubuntu: the program uses the system's SQLite, libcrypto and zlib, and for people's files libzip, expat and
# uchardet; the scripts ask nodes with curl.
needed_packages=(libsqlite3-dev libssl-dev zlib1g-dev libzip-dev libexpat1-dev libuchardet-dev curl)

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

# Installs missing Debian packages as root. Otherwise fails and prints the command.
install_missing() {
    command -v dpkg-query >/dev/null || return 0
    local missing=() package
    for package in "${needed_packages[@]}"; do
        dpkg-query --show --showformat='${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing+=("$package")
    done
    ((${#missing[@]})) || return 0
    if [[ $(id -u) -ne 0 ]] || ! command -v apt-get >/dev/null; then
        fail "missing packages; run: sudo apt-get install -y ${missing[*]}"
    fi
    say "installing ${missing[*]}"
    local options=(-y -q -o DPkg::Lock::Timeout=120)
    if ! DEBIAN_FRONTEND=noninteractive apt-get install "${options[@]}" "${missing[@]}" >/dev/null 2>&1; then
        apt-get update -q >/dev/null
        DEBIAN_FRONTEND=noninteractive apt-get install "${options[@]}" "${missing[@]}" >/dev/null
    fi
}

# Installs optional packages if possible.
install_wanted() {
    local needed_packages=("$@")
    [[ $(id -u) -ne 0 ]] || (install_missing) || say "cannot install ${needed_packages[*]}: going on without"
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
    cmp -s "$root/Scripts/lib-swiftc" "$toolchain/bin/swiftc" || cp "$root/Scripts/lib-swiftc" "$toolchain/bin/swiftc"
    # A plan that is kept from a build with `--product` would build every product of every dependency.
    SWIFT_EXEC=$toolchain/bin/swiftc SWIFT_EXEC_MANIFEST=$(command -v swiftc) DMCHECK_SOURCES=$root/Sources \
        timeout --foreground "${DMCHECK_BUILD_LIMIT:-0}" \
        swift build --package-path "$root" -c release -debug-info-format none --disable-build-manifest-caching "$@"
}

# announce_build SECONDS: before a first build, says how long it takes. SECONDS is its processor time on a fast machine.
announce_build() {
    [[ ! -e $root/.build/release/dmcheck ]] || return 0
    # The largest modules are built one after the other, so more than three cores hardly help.
    local cores minutes
    cores=$(nproc)
    minutes=$(($1 / 60 / (cores < 3 ? cores : 3) + 1))
    say "The first build takes $minutes to $((2 * minutes)) minutes on this machine. Later runs start at once."
}

# Builds only if a source has changed, because even an empty build reads all packages first.
build_product() {
    # Package.resolved is not a source: the first build writes it.
    local stamp=$root/.build/built-$1 sources=("$root/Package.swift" "$root/Sources")
    [[ $1 == dmcheck ]] || sources+=("$root/Tests")
    if [[ -x $root/.build/release/$1 && -f $stamp && -z $(find "${sources[@]}" -newer "$stamp" -print -quit) ]]; then return; fi
    require_swift
    announce_build 1150
    install_missing
    mkdir -p "$root/.build"
    touch "$stamp.new"
    swift_build --product "$1" 2>&1 | show_build "$1" "$root/.build/$1.log" \
        || fail "the build failed; its output is in $root/.build/$1.log"
    mv "$stamp.new" "$stamp"
}

# show_build PRODUCT FILE: shows a build's progress and errors, and saves its whole output in FILE.
show_build() {
    local terminal='' line='' tenth last=0 shown=0
    [[ ! -t 2 || ${TERM:-} == dumb ]] || terminal=yes
    if [[ $terminal ]]; then write_over "building $1: getting its packages" >&2; else say "building $1: getting its packages"; fi
    tee "$2" | while IFS= read -r line || [[ $line ]]; do
        if [[ $line =~ ^\[([0-9]+)/([1-9][0-9]*)\] ]]; then
            tenth=$((10 * BASH_REMATCH[1] / BASH_REMATCH[2]))
            line="building $1: ${BASH_REMATCH[1]} of ${BASH_REMATCH[2]} steps"
            if [[ -z $terminal ]]; then
                ((tenth <= last)) || say "$line"
            elif ((SECONDS != shown)); then # At most once a second.
                write_over "$line" >&2
                shown=$SECONDS
            fi
            last=$tenth
        elif [[ $line == *'error: '* ]]; then
            [[ -z $terminal ]] || write_over '' >&2
            say "$line"
        fi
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

# Groups of tests that Scripts/test and Scripts/sanitize run separately.
#
# Suites that occupy all threads for a minute. Network tests beside them would time out.
# shellcheck disable=SC2034  # the scripts' own
long_computations='^(ConsensusTests|MembershipTests|HashRingTests|ClusterSimulationTests|ChecksTests)\.|^WireTests\.HourTests'
# Suites that start real nodes or depend on real time. They run one at a time.
# shellcheck disable=SC2034  # the scripts' own
real_processes='^(ChaosTests|ClusterTests\.RealNodes|NodeTests\.SlowSenderTests)'
