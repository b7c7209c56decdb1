# shellcheck shell=bash
# shellcheck disable=SC2154  # root is set by common.sh
# The part of common.sh that builds. There are two builds:
#
#   quick      .build/debug: almost without optimisation, for the first answer and the tests
#   optimised  .build/release: what is installed, packaged and measured. DMCHECK_OPTIMISED=yes makes every script use it

# The small modules in which `dmcheck check` spends most of its time without optimisation. The quick build optimises them.
hot_modules=(Coding Cryptography HashRing SeededRandom Values)
# The largest modules, with their shares of the quick and of the optimised build's time.
module_shares=(
    NIOCore:4:6 NIOPosix:3:6 NIOHTTP2:3:2 ArgumentParser:3:1 Tables:5:7 CheckClient:5:6 Pages:4:1 ShardMessages:3:5 Shard:5:14
    Coordinator:5:12 Datasets:3:4 Routes:4:8 Node:3:7 LocalCheck:2:4 dmcheck:4:9
)
# The same for BoringSSL, and the number of its object files.
boringssl_shares=(24 16) boringssl_objects=400

# Builds the program, and other products that are named: build [PRODUCT ...]. Sets `binary`. It takes the optimised build if
# that is current. DMCHECK_BIN=FILE names a program that is built already: then nothing is built.
# shellcheck disable=SC2120  # most scripts need the program alone
build() {
    local product configuration=release
    if [[ -z ${DMCHECK_BIN:-} ]]; then
        for product in dmcheck "$@"; do
            [[ -n ${DMCHECK_OPTIMISED:-} ]] || is_current release "$product" || configuration=debug
        done
        for product in dmcheck "$@"; do build_product "$configuration" "$product"; done
    fi
    binary=${DMCHECK_BIN:-$root/.build/$configuration/dmcheck}
    [[ -x $binary ]] || fail "no program at $binary"
}

# shellcheck disable=SC2120  # most scripts need the program alone
build_optimised() { DMCHECK_OPTIMISED=yes build "$@"; }

# Prints the programs that are built: a current optimised one, and then the newest.
built_programs() {
    ! is_current release dmcheck || echo "$root/.build/release/dmcheck"
    ls -t "$root"/.build/{release,debug}/dmcheck 2>/dev/null || true
}

require_swift() {
    command -v swift >/dev/null || fail "no swift on the PATH: install Swift 6.3 or later (https://www.swift.org/install/linux)"
}

# swift_build debug|release [OPTION ...]: `swift build` with the settings that all scripts share, so that none of them builds
# again what another has built. `wishes` goes to Scripts/lib/swiftc. `build_limit`: the seconds that it may take.
swift_build() {
    local configuration=$1 toolchain=$root/.build/toolchain libraries module folder unset=() name
    shift
    # SwiftPM looks for the toolchain's libraries beside its compiler.
    libraries=$(swiftc -print-target-info | sed -n 's|.*"runtimeResourcePath": "\(.*\)/swift".*|\1|p')
    mkdir -p "$toolchain/bin"
    ln -sfn "$libraries" "$toolchain/lib"
    for name in clang swiftc; do
        cmp -s "$root/Scripts/lib/$name" "$toolchain/bin/$name" || cp "$root/Scripts/lib/$name" "$toolchain/bin/$name"
    done
    echo "${hot_modules[*]} ${wishes:-}" >"$toolchain/bin/wishes"
    # SwiftPM compiles a module again if its interface is missing.
    for module in ${wishes:-}; do
        folder=$root/.build/$configuration
        [[ -e $folder/$module.build/optimised || $configuration == release ]] || rm -f "$folder/Modules/$module.swiftmodule"
    done
    # SwiftPM compiles the manifests of all dependencies again whenever any variable differs, which takes a minute.
    for name in "${!DMCHECK_@}" CI OLDPWD PWD SHLVL _; do unset+=(-u "$name"); done
    # A plan that is kept from a build with `--product` would build every product of every dependency.
    timeout --foreground "${build_limit:-0}" env "${unset[@]}" ${part:+"DMCHECK_PART=$part"} \
        CC="$toolchain/bin/clang" SWIFT_EXEC="$toolchain/bin/swiftc" SWIFT_EXEC_MANIFEST="$(command -v swiftc)" \
        swift build --package-path "$root" -c "$configuration" -debug-info-format none --disable-index-store \
        --disable-build-manifest-caching "$@"
}

# is_current debug|release PRODUCT: whether no source has changed since it was built.
is_current() {
    # Package.resolved is not a source: the first build writes it.
    local stamp=$root/.build/$1/built-$2 sources=("$root/Package.swift" "$root/Sources")
    [[ $2 == dmcheck ]] || sources+=("$root/Tests")
    # Scripts/test and a build by hand leave no stamp. What is shipped or measured must have one.
    [[ -f $stamp || -n ${DMCHECK_OPTIMISED:-} ]] || stamp=$root/.build/$1/$2
    [[ -f $root/.build/$1/$2 || -f $root/.build/$1/$2.xctest ]] \
        && [[ -f $stamp && -z $(find "${sources[@]}" -newer "$stamp" -print -quit) ]]
}

# Builds only if a source has changed, because even an empty build reads all packages first.
build_product() {
    ! is_current "$1" "$2" || return 0
    require_swift
    install_missing
    mkdir -p "$root/.build"
    touch "$root/.build/begun-$1-$2"
    local first=''
    if [[ ! -e $root/.build/$1/dmcheck ]]; then
        first=$1
        say "The first build takes some minutes, and soon shows how many. Later runs start at once."
    fi
    swift_build "$1" --product "$2" 2>&1 | show_build "$2" "$root/.build/$2.log" "$first" \
        || fail "the build failed; its output is in $root/.build/$2.log"
    mv "$root/.build/begun-$1-$2" "$root/.build/$1/built-$2"
}

# build_percent debug|release: how much of a first build is done. SwiftPM's count of steps is no measure of that: the last
# tenth of them takes over half of the time.
build_percent() {
    local column=1 entry shares finished total objects
    [[ $1 == debug ]] || column=2
    objects=$(find "$root"/.build/*/"$1"/CNIOBoringSSL.build -name '*.o' 2>/dev/null | wc -l) || true
    total=$((100 * boringssl_shares[column - 1]))
    finished=$((objects < boringssl_objects ? total * objects / boringssl_objects : total))
    for entry in "${module_shares[@]}"; do
        IFS=: read -ra shares <<<"$entry"
        total=$((total + 100 * shares[column]))
        ! compgen -G "$root/.build/*/$1/Modules/${shares[0]}.swiftmodule" >/dev/null || finished=$((finished + 100 * shares[column]))
    done
    echo $((100 * finished / total))
}

# time_left SECONDS PERCENT: the words for the rest of a build that has done so many percent in this time.
time_left() {
    # The first percents say too little.
    (($2 >= 10)) || return 0
    local minutes=$((($1 * (100 - $2) / $2 + 59) / 60))
    if ((minutes > 1)); then echo ", about $minutes minutes left"; else echo ', about a minute left'; fi
}

# show_build PRODUCT FILE [debug|release]: shows a build's time and errors, and saves its whole output in FILE. For the first
# build of a configuration, it also shows the time left.
show_build() {
    local terminal='' part line='' status began=$SECONDS shown=-1 seconds text left='' percent first=()
    [[ ! -t 2 || ${TERM:-} == dumb ]] || terminal=yes
    : >"$2"
    while true; do
        seconds=$((SECONDS - began))
        if [[ -n ${3:-} ]] && ((seconds / 5 != shown / 5)); then
            # The pace is counted from the first progress on, without the fetching of packages.
            percent=$(build_percent "$3")
            ((${#first[@]} || percent == 0)) || first=("$seconds" "$percent")
            ((${#first[@]} == 0 || first[1] == 100)) \
                || left=$(time_left $((seconds - first[0])) $((100 * (percent - first[1]) / (100 - first[1]))))
        fi
        printf -v text 'building %s: %d:%02d so far%s' "$1" $((seconds / 60)) $((seconds % 60)) "$left"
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
