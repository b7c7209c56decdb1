# shellcheck shell=bash
# Shared by all scripts. packages.sh installs packages, build.sh builds, and cluster.sh adds local clusters.

set -euo pipefail

# This comes first, because the bash of macOS cannot even read what follows.
if [[ $OSTYPE != linux* ]]; then
    echo "${0##*/}: dmcheck and its scripts need Linux. On macOS or Windows, use Docker:" \
        'see "Check in a container" in Sources/Manual/Operating.md' >&2
    exit 1
fi

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# shellcheck disable=SC2034  # the scripts' own
default_dir=.cluster

source "$(dirname "${BASH_SOURCE[0]}")/packages.sh"
source "$(dirname "${BASH_SOURCE[0]}")/build.sh"

# The nodes of the scripts are on this machine, which no proxy reaches.
[[ ${no_proxy:-} == 127.0.0.1,localhost,* ]] || export no_proxy="127.0.0.1,localhost,${no_proxy:-${NO_PROXY:-}}"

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

# note_findings TOOLS: says that these have warnings or findings of style. A newer version of a tool finds more, which must not
# fail a user's tests. Under CI it is a failure. Scripts/test repeats the note in its summary.
note_findings() { ! is_ci && echo "note: see the findings of $1 above; they are a failure only under CI"; }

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

# Tests put paths into command lines and LD_PRELOAD, where a space or a colon would end them.
use_plain_temporary_folder() { [[ ${TMPDIR:-/tmp} =~ ^/[A-Za-z0-9/._-]*$ ]] || export TMPDIR=/tmp; }

# The tests' own processes have an event loop for each core, and each loop keeps three files open. Smaller machines keep their
# limit, so that the tests meet it as users do.
allow_files_for_many_cores() { (($(nproc) <= 64)) || ulimit -n "$(ulimit -Hn)"; }

# isolated COMMAND ...: runs a test away from the user's variables, profile and cluster. The tests in Swift and those of
# Tests/EndToEnd/Scripts do the same by themselves.
isolated() (
    for name in "${!DMCHECK_@}" {all,http,https}_proxy {ALL,HTTP,HTTPS}_PROXY; do
        [[ $name == DMCHECK_BIN || $name == DMCHECK_LEFT_OUT ]] || unset "$name"
    done
    use_plain_temporary_folder
    state=$(mktemp -d)
    trap 'rm -rf "$state"' EXIT
    # Without DMCHECK_DATA, a command would find the node in ./dmcheck-data.
    export XDG_STATE_HOME=$state XDG_DATA_HOME=$state/share DMCHECK_DATA=$state DMCHECK_{BLUESKY,BLUESKY_LINK,X}_URL=http://127.0.0.1:9
    "$@"
)

# Groups of tests that Scripts/test and Scripts/dev/sanitize run separately.
#
# Suites that occupy all threads for a minute. Network tests beside them would time out.
# shellcheck disable=SC2034  # the scripts' own
long_computations='^(ConsensusTests|MembershipTests|HashRingTests|ClusterSimulationTests|ShardTests)\.|^WireTests\.HourTests'
# Suites that start real nodes or depend on real time. They run one at a time. ReleaseTests runs with the remaining tests
# instead, so that both groups end at about the same time.
# shellcheck disable=SC2034  # the scripts' own
real_processes='^(ChaosTests|ClusterTests\.RealNodes/(?!ReleaseTests)|NodeTests\.SlowSenderTests)'
