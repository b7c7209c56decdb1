# shellcheck shell=bash
# Connects the scripts to `dmcheck local` (Sources/Client/LocalCluster), which manages a cluster on this machine.
# Arguments are checked here, so that help and usage errors need no build.

source "$(dirname "${BASH_SOURCE[0]}")/common.sh"
binary=''

# Sets `dir`, `numbers` (2 for n2) and `flag`: read_arguments none|one|many 'FLAG ...' "$@". The first says how many nodes.
read_arguments() {
    local nodes=$1 flags=$2
    shift 2
    dir=$default_dir numbers=() flag=()
    while (($#)); do
        case $nodes:$1 in
            *:--help | *:-h) show_help ;;
            *:--dir) dir=$(value_of "$@"); shift ;;
            *:-* | none:*) [[ -n $1 && " $flags " == *" $1 "* ]] || wrong_usage "unknown argument '$1'"; flag=("$1") ;;
            *)
                [[ $nodes == many || ${#numbers[@]} -eq 0 ]] || wrong_usage "one node at a time"
                [[ $1 =~ ^n[1-9][0-9]{0,2}$ ]] || wrong_usage "a node's name is n1, n2, ...; not '$1'"
                numbers+=("${1#n}")
                ;;
        esac
        shift
    done
    [[ $nodes == none || ${#numbers[@]} -gt 0 ]] || wrong_usage "which node?"
    dir=$(absolute "$dir")
}

check_cluster_dir() { [[ -f $1/base-port ]] || fail "no cluster in $1 (Scripts/cluster-up makes one)"; }

check_base_port() {
    [[ $1 =~ ^[1-9][0-9]{3,4}$ && $(($1 + 10 * $2 + 1)) -le 65535 ]] || wrong_usage "'$1' is not a base port for $2 nodes"
}

# Sets `tool` to a program that knows `local ACTION`: the one built here, DMCHECK_BIN, or the one that made the cluster.
find_tool() {
    local built
    mapfile -t built < <(built_programs)
    for tool in "${built[@]}" "${DMCHECK_BIN:-}" "$(cat "${dir:-}/.program" 2>/dev/null)"; do
        if [[ $("$tool" local --help 2>/dev/null) == *"$1"* ]]; then return 0; fi
    done
    return 1
}

# Replaces this shell with `dmcheck local ACTION ...`. The nodes run DMCHECK_BIN, which may be an older version.
exec_local() {
    if ! find_tool "$1"; then
        [[ ! $1 =~ kill-node|cluster-down|cluster-status ]] || fail "dmcheck is not built; build it, or set DMCHECK_BIN"
        build_product quick dmcheck
        tool=$(programs_of quick)/dmcheck
    fi
    DMCHECK_BIN=${binary:-${DMCHECK_BIN:-$tool}} exec "$tool" local "$@"
}

# Runs an action with the arguments that read_arguments has read.
hand_over() {
    check_cluster_dir "$dir"
    [[ $1 =~ kill-node|cluster-down || -z ${DMCHECK_BIN:-} || -x $DMCHECK_BIN ]] || fail "no program at $DMCHECK_BIN"
    exec_local "$1" --dir "$dir" "${numbers[@]}" "${flag[@]}"
}

# For scripts that run a cluster of their own: free_base_port NODES, node_pids DIR.
free_base_port() (exec_local free-base-port --count "$1")
node_pids() (exec_local pids --dir "$1")
