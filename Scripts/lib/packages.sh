# shellcheck shell=bash
# shellcheck disable=SC2154  # root is set by common.sh
# The part of common.sh that finds and installs the system's packages. The scripts call them by Debian's names.

# The program uses the system's SQLite, libcrypto, zlib and xxHash, and for people's files libzip and expat.
# The scripts ask nodes with curl.
needed_packages=(libsqlite3-dev libssl-dev zlib1g-dev libxxhash-dev libzip-dev libexpat1-dev curl)
# For tools that are installed in the clone.
tools=$root/.build/tools

has_apt() { command -v apt-get >/dev/null && command -v dpkg-query >/dev/null; }

# require_version LIBRARY LOWEST HEADER MACRO: the macro has the installed library's version as text.
require_version() {
    local library=$1 lowest=$2 header=$3 macro=$4 compiler options found
    compiler=$(command -v clang || command -v cc) || return 0
    read -ra options <<<"$(pkg-config --cflags sqlite3 2>/dev/null) $(pkg-config --cflags libcrypto 2>/dev/null)"
    found=$(printf '#include <%s>\n%s\n' "$header" "$macro" | "$compiler" -E -P -x c "${options[@]}" - 2>/dev/null | tail -n 1) \
        || fail "the C compiler cannot read $header"
    found=${found//\"/} && found=${found#"$library "}
    [[ $found =~ ^([0-9]+)\.([0-9]+) ]] || return 0
    ((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2] >= ${lowest%.*} * 1000 + ${lowest#*.})) \
        || fail "this machine has $library ${found%% *}, and dmcheck needs $lowest or later; use a newer system, such as Debian 12 or" \
            "Ubuntu 22.04, or name a newer copy in PKG_CONFIG_PATH"
}

# Fails if SQLite or OpenSSL is too old. The compiler would say so many minutes later, and less clearly.
# SQLite 3.37 added strict tables, and OpenSSL 3.0 the functions that make keys.
require_library_versions() {
    [[ " ${needed_packages[*]} " == *' libsqlite3-dev '* ]] || return 0
    require_version SQLite 3.37 sqlite3.h SQLITE_VERSION
    require_version OpenSSL 3.0 openssl/opensslv.h OPENSSL_VERSION_TEXT
}

# Installs the missing ones of `needed_packages` as root. Otherwise fails, and prints the command.
install_with_apt() {
    local package missing=()
    for package in "${needed_packages[@]}"; do
        [[ $(dpkg-query --show --showformat='${Status}' "$package" 2>/dev/null) == *'ok installed'* ]] || missing+=("$package")
    done
    ((${#missing[@]})) || return 0
    local command=(apt-get install -y "${missing[@]}")
    [[ $(id -u) -eq 0 ]] || fail "missing packages; run: sudo ${command[*]}"
    say "installing ${missing[*]}"
    local apt=(env DEBIAN_FRONTEND=noninteractive "${command[@]}" -q --no-install-recommends -o DPkg::Lock::Timeout=120)
    # A new container has no lists of packages yet.
    "${apt[@]}" &>/dev/null || { apt-get update -q && "${apt[@]}"; } >/dev/null \
        || fail "cannot install the missing packages; this command failed: ${command[*]}"
}

# Provides `needed_packages`. Without apt it cannot tell which are missing, so it names them all and goes on.
install_missing() {
    if has_apt; then
        install_with_apt
    elif ((${#needed_packages[@]})); then
        say "This needs what Debian calls ${needed_packages[*]}. If something is missing, install it by hand."
    fi
    require_library_versions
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
    if [[ ! -x $folder/usr/bin/$program ]] && has_apt; then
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
