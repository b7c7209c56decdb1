# shellcheck shell=bash
# add-node and remove-node for another machine. The functions named host_* run there, as root.

source "$(dirname "${BASH_SOURCE[0]}")/common.sh"

host='' name='' package='' advertise='' zone='' ssh_options=() access=() removal=()

# read_host_arguments 'OPTION ...' "$@": the first names the options that only this script has.
read_host_arguments() {
    local own=$1
    shift
    while (($#)); do
        [[ ! $1 =~ ^--(package|advertise|zone|compromised)$ || " $own " == *" $1 "* ]] || wrong_usage "unknown argument '$1'"
        case $1 in
            --help | -h) show_help ;;
            --host) host=$(value_of "$@"); shift ;;
            --package) package=$(value_of "$@"); shift ;;
            --advertise) advertise=$(value_of "$@"); shift ;;
            --zone) zone=$(value_of "$@"); shift ;;
            --compromised) removal=(--compromised) ;;
            --ssh-config) ssh_options=(-F "$(value_of "$@")"); shift ;;
            --url | --ca | --token-file | --data) value_of "$@" >/dev/null; access+=("$1" "$2"); shift ;;
            -*) wrong_usage "unknown argument '$1'" ;;
            *) [[ -z $name ]] || wrong_usage "one node at a time"; name=$1 ;;
        esac
        shift
    done
    [[ $host =~ ^([A-Za-z0-9_][A-Za-z0-9._-]*@)?[A-Za-z0-9][A-Za-z0-9.:_-]*$ ]] || wrong_usage "--host is USER@HOST, not '$host'"
    local label
    for label in "$name" "$zone"; do
        [[ $label =~ ^([A-Za-z0-9][A-Za-z0-9._-]{0,63})?$ ]] || wrong_usage "a name has letters, digits and . - _; not '$label'"
    done
    [[ -z $package || -f $package ]] || fail "no package at $package"
    # The name in the ssh configuration may stand for another.
    [[ -n $advertise ]] || advertise=$(ssh "${ssh_options[@]}" -G "$host" 2>/dev/null </dev/null | sed -n 's/^hostname //p')
    [[ $advertise =~ ^[A-Za-z0-9:][A-Za-z0-9.:_-]*$ ]] || wrong_usage "--advertise is a host's name or address, not '$advertise'"
    tool=${DMCHECK_BIN:-$(built_programs | sed -n 1p)}
    [[ -n ${DMCHECK_BIN:-} || -x $tool ]] || tool=$(command -v dmcheck) || fail "dmcheck is not built; install it, or set DMCHECK_BIN"
}

operate() { "$tool" "$@" "${access[@]}" </dev/null; }

# Sets `nodes` and `cluster`, as a table and as JSON. Only a healthy cluster knows for certain who is no member.
read_cluster() {
    nodes=$(operate node list) && cluster=$(operate node list --json) || exit 1
    [[ $cluster == *'"healthy":true'* ]] || fail "the cluster is not healthy, so nothing was changed:"$'\n'"$nodes"
}

# Prints NAME STATE PEER for each member.
members() { awk 'NR > 1 && !NF { exit } NR > 1 { print $1, $2, $(NF - 1) }' <<<"$nodes"; }

# Whether the cluster has this id, or has a member with it.
knows() { [[ $cluster == *"\"id\":\"$1\""* ]]; }

quote() { printf "'%s'" "${1//\'/\'\\\'\'}"; }

# there FUNCTION ARGUMENT ...: runs it on the host, with this standard input.
there() {
    local script command word
    script="set -eu; $(declare -f "${!host_functions[@]}"); \"\$@\""
    command="bash -c $(quote "$script") -"
    for word in "$@"; do command+=" $(quote "$word")"; done
    ssh "${ssh_options[@]}" -o ConnectTimeout=15 -- "$host" \
        "cd /; if [ \"\$(id -u)\" = 0 ]; then set --; else set -- sudo -n; fi; \"\$@\" $command"
}

host_has_systemd() { systemctl daemon-reload >/dev/null 2>&1; }
host_runs() { [[ -f /var/lib/dmcheck/dmcheck.pid ]] && ! flock -ns /var/lib/dmcheck/dmcheck.pid true; }

# Prints the ids of the node and its cluster, and its name, if the host has data.
host_identity() {
    local key
    [[ -f /var/lib/dmcheck/node.json ]] || return 0
    for key in node cluster name; do sed -n "s/^ *\"$key\" *: *\"\([^\"]*\)\".*/\1/p" /var/lib/dmcheck/node.json; done | xargs
}

host_install() {
    local folder status=0
    folder=$(mktemp -d)
    cat >"$folder/dmcheck.deb"
    local install=(env DEBIAN_FRONTEND=noninteractive apt-get install -qy -o DPkg::Lock::Timeout=120
        -o Dpkg::Options::=--force-confold "$folder/dmcheck.deb")
    "${install[@]}" >/dev/null 2>&1 || { apt-get update -q && "${install[@]}"; } >&2 || status=1
    rm -r "$folder"
    return $status
}

host_stop() {
    if host_has_systemd; then systemctl disable --now dmcheck >/dev/null 2>&1 || true; fi
    if host_runs; then kill "$(</var/lib/dmcheck/dmcheck.pid)" || true; fi
    local end=$((SECONDS + 45))
    while host_runs; do
        ((SECONDS < end)) || { echo "the node does not stop" >&2; return 1; }
        sleep 0.2
    done
}

# host_put_aside ID: empties the data folder, which may be a mounted disk.
host_put_aside() {
    install -d -m 0700 "/var/lib/dmcheck.removed-$1"
    find /var/lib/dmcheck -mindepth 1 -maxdepth 1 ! -name lost+found -exec mv -t "/var/lib/dmcheck.removed-$1" {} +
}

# host_configure JSON, with the join token on standard input.
host_configure() {
    id dmcheck >/dev/null 2>&1 || { echo "the package is not installed; give --package" >&2; return 1; }
    mkdir -p /etc/dmcheck
    if [[ -f /etc/dmcheck/node.json ]]; then
        cp --backup=numbered /etc/dmcheck/node.json /etc/dmcheck/node.json.before
        echo "its earlier settings are now in /etc/dmcheck/node.json.before" >&2
    fi
    printf '%s\n' "$1" >/etc/dmcheck/node.json
    chmod 0644 /etc/dmcheck/node.json
    install -m 0600 -o dmcheck /dev/null /etc/dmcheck/join.token
    cat >/etc/dmcheck/join.token
}

# Returns when the node has joined. There is no time limit: a node that cannot join exits, and one that runs may be slow.
# The token is deleted in any case.
host_start() {
    local log=(tail -n 5 /var/log/dmcheck.log) waited=0 idle=0 process=''
    trap 'rm -f /etc/dmcheck/join.token' EXIT
    if host_has_systemd; then
        log=(journalctl --unit dmcheck --lines 8 --no-pager)
        systemctl reset-failed dmcheck >/dev/null 2>&1 || true
        systemctl enable --now dmcheck >&2
    elif ! host_runs; then
        echo "no systemd runs there: the node logs to /var/log/dmcheck.log, and does not start again after a reboot" >&2
        setsid setpriv --reuid dmcheck --regid dmcheck --clear-groups dmcheck start --config /etc/dmcheck/node.json \
            >>/var/log/dmcheck.log 2>&1 </dev/null &
        process=$!
    fi
    # The node writes node.json when it has joined. host_runs takes the node's lock for a moment, so it is not called earlier.
    while sleep 1 && ((idle < 10)); do
        if [[ -f /var/lib/dmcheck/node.json ]] && host_runs; then return 0; fi
        if [[ -n $process ]]; then kill -0 "$process"; else systemctl is-active --quiet dmcheck; fi 2>/dev/null || idle=$((idle + 1))
        ((++waited % 30)) || echo "the node is still starting; its log: ${log[*]}" >&2
    done
    "${log[@]}" >&2 || true
    host_stop
    return 1
}

declare -A host_functions=()
for function in $(compgen -A function host_); do host_functions[$function]=1; done

# Sets `node`, `owner` and `present` (its name) from the host's data. Fails if the host cannot be asked.
read_host() {
    local identity
    identity=$(there host_identity </dev/null) || return 1
    read -r node owner present <<<"$identity"
    [[ -z $node ]] || knows "$owner" || fail "$host has a node of another cluster in /var/lib/dmcheck; nothing was changed"
}

join_host() {
    if [[ -z $name ]]; then
        name=${advertise//:/-}
        [[ $advertise =~ ^[0-9.]+$ ]] || name=${name%%.*}
    fi
    local state='' peer='' own=$advertise:7481 token peers
    [[ $advertise != *:* ]] || own="[$advertise]:7481"
    read -r _ state peer < <(members | awk -v name="$name" '$1 == name') || true
    if [[ $state == joining && $peer == "$own" ]]; then
        say "removing what an interrupted join has left"
        operate node remove "$name" --wait >&2
    elif [[ -n $state ]]; then
        fail "a member is named $name; choose another name, or if that is this host with a new disk, remove it first"
    fi
    there host_stop </dev/null
    if [[ -n $node ]]; then
        there host_put_aside "$node" </dev/null
        say "the data of the removed node is now in /var/lib/dmcheck.removed-$node; delete it when you like"
    fi
    peers=$(members | awk -v name="$name" '$1 != name { printf "%s\"%s\"", comma, $3; comma = ", " }')
    token=$(operate join-token create --expires 1h)
    local any=0.0.0.0
    [[ $advertise != *:* ]] || any='[::]'
    printf '%s\n' "$token" | there host_configure "{
  \"data\": \"/var/lib/dmcheck\",
  \"name\": \"$name\",
  \"zone\": \"$zone\",
  \"http\": \"$any:7480\",
  \"peer\": \"$any:7481\",
  \"advertise\": \"$advertise\",
  \"join\": [$peers],
  \"joinTokenFile\": \"/etc/dmcheck/join.token\"
}" || fail "cannot configure $host"
}

add_host() {
    read_host_arguments '--package --advertise --zone' "$@"
    read_cluster
    read_host || fail "cannot run commands as root on $host; it needs ssh, bash, and sudo without a password"
    if [[ -n $package ]]; then
        say "installing $package"
        there host_install <"$package" || fail "cannot install the package on $host"
    fi
    if [[ -n $node ]] && knows "$node"; then
        [[ -z $name || $name == "$present" ]] || fail "$host is a member already, as $present"
        name=$present
    else
        join_host
    fi
    there host_start </dev/null || fail "the node on $host does not start, or cannot join; mend that and run this again"
    say "$name runs; its share moves to it"
    local end=$((SECONDS + 600)) outcome=' and has its share'
    until nodes=$(operate node list) && members | grep -q "^$name \(active\|draining\) "; do
        ((SECONDS < end)) || fail "$name has joined and keeps running, but is not active yet:"$'\n'"$nodes"
        sleep 1
    done
    operate node wait "$name" >&2
    # A move that takes longer is blocked by another node, which the list names.
    end=$((SECONDS + 60))
    until [[ $(operate node list --json) == *'"balanced":true'* ]]; do
        ((SECONDS < end)) || { outcome=', but some shards must wait' && break; }
        sleep 1
    done
    say "$(operate node list)"
    echo "$name is a member$outcome: https://$advertise:7480"
}

remove_host() {
    read_host_arguments '--compromised' "$@"
    read_cluster
    local is_reached=yes
    # What a stolen machine says about itself is not believed.
    if ((${#removal[@]})) || ! read_host; then is_reached='' node=''; fi
    if [[ -n $node ]]; then
        [[ -z $name || $name == "$present" ]] || fail "the node on $host is $present, not $name; nothing was changed"
        name=$present
        # A new member may have its name.
        knows "$node" || name=''
    else
        local found
        found=$(members | awk -v host="$advertise" '{ sub(/:[0-9]+$/, "", $3); gsub(/[][]/, "", $3) } $3 == host { print $1 }')
        [[ -z $name || -z $found ]] || grep -qxF "$name" <<<"$found" || fail "the member at $advertise is $found, not $name"
        name=${name:-$found}
        [[ $name != *$'\n'* ]] || fail "several members are on $advertise; give the name of one"
    fi
    if [[ -n $name ]] && members | cut -d ' ' -f 1 | grep -qxF "$name"; then
        operate node remove "$name" "${removal[@]}" --wait
        say "the cluster has a new authority: copy certs/ca.pem from a member to every client that uses --ca"
    elif [[ -z $is_reached ]]; then
        echo "nothing was removed: no member is at $advertise${name:+ or named $name}. The members are:"
        members
        # A removal that is repeated looks the same, but must not hide that a stolen machine is still a member.
        ((${#removal[@]} == 0)) || fail "if the machine is one of them, give its name"
        return
    fi
    if [[ -z $is_reached ]]; then
        echo "$name is out of the cluster; the host was not reached, and its node ends when it next meets the cluster"
        return
    fi
    there host_stop </dev/null || fail "the node is removed, but cannot be stopped on $host"
    echo "the node of $host is out of the cluster and stopped; its data is kept in /var/lib/dmcheck"
}
