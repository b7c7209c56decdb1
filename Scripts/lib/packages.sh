# shellcheck shell=bash
# shellcheck disable=SC2154  # root is set by common.sh
# The part of common.sh that finds and installs the system's packages. The scripts call them by Debian's names.

# The program uses the system's SQLite, libcrypto, zlib and xxHash, and for people's files libzip, expat and uchardet.
# The scripts ask nodes with curl.
needed_packages=(libsqlite3-dev libssl-dev zlib1g-dev libxxhash-dev libzip-dev libexpat1-dev libuchardet-dev curl)
# For tools that are installed in the clone.
tools=$root/.build/tools

# A package's names for dnf and pacman, and the header or the program by which it is found where there is no dpkg. One that
# is not listed has the same name everywhere, which is also its program's.
declare -A other_names=(
    [libsqlite3-dev]='sqlite-devel sqlite sqlite3.h'
    [libssl-dev]='openssl-devel openssl openssl/evp.h'
    [zlib1g-dev]='zlib-devel zlib zlib.h'
    [libxxhash-dev]='xxhash-devel xxhash xxhash.h'
    [libzip-dev]='libzip-devel libzip zip.h'
    [libexpat1-dev]='expat-devel expat expat.h'
    [libuchardet-dev]='uchardet-devel uchardet uchardet/uchardet.h'
    [iproute2]='iproute iproute2 ip'
    [libfaketime]='libfaketime libfaketime faketime'
    [nodejs]='nodejs nodejs node'
    [python3]='python3 python python3'
    [python3-pip]='python3-pip python-pip pip3'
    [shellcheck]='ShellCheck shellcheck shellcheck'
    [systemd]='systemd systemd systemd-analyze'
)

# Prints apt-get, dnf, pacman or nothing.
package_manager() {
    local manager
    for manager in apt-get dnf pacman; do
        [[ $manager != apt-get ]] || command -v dpkg-query >/dev/null || continue
        if command -v $manager >/dev/null; then echo $manager && return; fi
    done
}

c_compiler() { command -v clang || command -v cc; }

# expand_in HEADER [TEXT]: prints TEXT with the header's macros expanded. Fails if the build would not find the header.
expand_in() {
    local options
    read -ra options <<<"$(pkg-config --cflags sqlite3 2>/dev/null) $(pkg-config --cflags libcrypto 2>/dev/null)"
    printf '#include <%s>\n%s\n' "$1" "${2:-}" | "$(c_compiler)" -E -P -x c "${options[@]}" - 2>/dev/null | tail -n 1
}

# name_for MANAGER PACKAGE: prints that manager's name for a package.
name_for() {
    local dnf pacman
    read -r dnf pacman _ <<<"${other_names[$2]:-$2 $2}"
    case $1 in
        dnf) echo "$dnf" ;;
        pacman) echo "$pacman" ;;
        *) echo "$2" ;;
    esac
}

# offered_version MANAGER PACKAGE: prints the first two numbers of the version that it would install, if it can tell.
offered_version() {
    local name cache=()
    name=$(name_for "$1" "$2")
    # Without root, dnf would download its lists a second time.
    [[ $(id -u) -eq 0 ]] || cache=(--cacheonly)
    case $1 in
        apt-get) LC_ALL=C apt-cache policy "$name" | sed -n 's/^ *Candidate: //p' ;;
        dnf) dnf --quiet "${cache[@]}" repoquery --latest-limit 1 --queryformat '%{version}\n' "$name" ;;
        pacman) LC_ALL=C pacman -Si "$name" | sed -n 's/^Version *: //p' ;;
    esac 2>/dev/null </dev/null | sed -nE '1s/^([0-9]+:)?([0-9]+\.[0-9]+).*/\2/p' || true
}

# require_version MANAGER LIBRARY LOWEST PACKAGE HEADER MACRO: the macro has the installed library's version as text.
require_version() {
    local manager=$1 library=$2 lowest=$3 source='this machine has' found
    if found=$(expand_in "$5" "$6"); then
        found=${found//\"/} && found=${found#"$library "}
    elif [[ -n $manager ]]; then
        source="$manager offers" found=$(offered_version "$manager" "$4")
    elif c_compiler >/dev/null; then
        fail "the C compiler cannot read $5"
    fi
    [[ $found =~ ^([0-9]+)\.([0-9]+) ]] || return 0
    ((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2] >= ${lowest%.*} * 1000 + ${lowest#*.})) \
        || fail "$source $library ${found%% *}, and dmcheck needs $lowest or later; use a newer system, such as Debian 12 or" \
            "Ubuntu 22.04, or name a newer copy in PKG_CONFIG_PATH"
}

# require_library_versions MANAGER: fails if SQLite or OpenSSL is too old, or will be once that manager has installed it.
# Without a manager they must be there already. The compiler would say so many minutes later, and less clearly.
# SQLite 3.37 added strict tables, and OpenSSL 3.0 the functions that make keys.
require_library_versions() {
    [[ " ${needed_packages[*]} " == *' libsqlite3-dev '* ]] || return 0
    require_version "$1" SQLite 3.37 libsqlite3-dev sqlite3.h SQLITE_VERSION
    require_version "$1" OpenSSL 3.0 libssl-dev openssl/opensslv.h OPENSSL_VERSION_TEXT
}

# missing_packages MANAGER: prints those of `needed_packages` that are not installed, by that manager's names.
missing_packages() {
    local package sign
    for package in "${needed_packages[@]}"; do
        read -r _ _ sign <<<"${other_names[$package]:-$package $package $package}"
        if [[ $1 == apt-get ]]; then
            [[ $(dpkg-query --show --showformat='${Status}' "$package" 2>/dev/null) != *'ok installed'* ]] || continue
        elif [[ $sign == *.h ]]; then
            if ! c_compiler >/dev/null || expand_in "$sign" >/dev/null; then continue; fi
        elif command -v "$sign" >/dev/null; then
            continue
        fi
        name_for "$1" "$package"
    done
}

# Installs the missing ones of `needed_packages` as root. Otherwise fails, and prints the command.
install_missing() {
    local manager missing command
    manager=$(package_manager)
    mapfile -t missing < <(missing_packages "$manager")
    if ((${#missing[@]})); then
        case $manager in
            apt-get | dnf) command=("$manager" install -y "${missing[@]}") ;;
            pacman) command=(pacman -S --needed --noconfirm "${missing[@]}") ;;
            *) fail "missing packages; install what your system has for Debian's ${missing[*]}" ;;
        esac
        require_library_versions "$manager"
        [[ $(id -u) -eq 0 ]] || fail "missing packages; run: sudo ${command[*]}"
        say "installing ${missing[*]}"
        if [[ $manager == apt-get ]]; then
            local apt=(env DEBIAN_FRONTEND=noninteractive "${command[@]}" -q --no-install-recommends -o DPkg::Lock::Timeout=120)
            # A new container has no lists of packages yet.
            "${apt[@]}" &>/dev/null || { apt-get update -q && require_library_versions "$manager" && "${apt[@]}"; } >/dev/null
        else
            "${command[@]}" >/dev/null
        fi || fail "cannot install the missing packages; this command failed: ${command[*]}"
    fi
    require_library_versions ''
}

# Installs optional packages if possible. If not, says how.
install_wanted() {
    local needed_packages=("$@")
    (install_missing) || say "going on without ${needed_packages[*]}"
}

# install_from_pip PACKAGE: puts a Python package into .build/tools/python, without its dependencies.
install_from_pip() {
    python3 -m pip --version &>/dev/null || install_wanted python3-pip
    say "installing $1 with pip"
    PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --no-deps --only-binary :all: --retries 1 \
        --upgrade --target "$tools/python" "$1" >/dev/null
}

# unpack_program PROGRAM PACKAGE...: puts a program on the PATH, from the first of these Debian packages that has it. That
# needs no root, and starts no service.
unpack_program() {
    local program=$1 folder=$tools/$1 package
    shift
    if [[ ! -x $folder/usr/bin/$program && $(package_manager) == apt-get ]]; then
        say "getting $program"
        mkdir -p "$folder"
        [[ $(id -u) -ne 0 || $(apt-cache show "$@" 2>/dev/null) ]] || apt-get update -q >/dev/null || true
        for package in "$@"; do
            (cd "$folder" && apt-get download -q "$package" && dpkg-deb --extract ./*.deb .) &>/dev/null || true
            rm -f "$folder"/*.deb
            [[ ! -x $folder/usr/bin/$program ]] || break
        done
    fi
    "$folder/usr/bin/$program" --version &>/dev/null && PATH=$folder/usr/bin:$PATH
}
