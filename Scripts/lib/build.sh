# shellcheck shell=bash
# shellcheck disable=SC2154  # root is set by common.sh
# The part of common.sh that builds. It uses only SwiftPM's documented options, and asks it where the programs are.
# There are three kinds of build, and none replaces the files of another:
#
#   optimised  what is installed, packaged and measured. DMCHECK_OPTIMISED=yes makes every script use it
#   quick      the least work that gives a program: for the first answer and the tests
#   plain      that of `swift build`, file by file and for a debugger: for work on one suite
#
# DMCHECK_UNOPTIMISED_MODULES names targets that the optimised build compiles without optimisation.
# DMCHECK_BUILD_SYSTEM=swiftbuild selects Swift Build. The default is the native build system while the toolchain offers it,
# because it is faster.

# The small modules in which `dmcheck check` spends most of its time without optimisation. The quick build optimises them.
hot_modules=(Coding Cryptography HashRing Invariants SeededRandom Values)
# What the simulations run millions of times. After `optimise_simulations`, it optimises these too.
simulated_modules=(
    AnswerRules ClusterSimulation Consensus ConsensusTests Coordinator CrawlModel HashRingTests Membership MembershipTests
    PlantedFaults Shard ShardMessages ShardStore TestConditions TrustRules Wire
)
# The line that the native build system prints for a module that it has compiled whole.
module_pattern='^\[[0-9/]+\] Compiling \w+ \S+\.swift'
# What the scripts remember of their builds: where the programs are, when each was begun, and the output.
build_notes=$root/.build/notes/${DMCHECK_BUILD_SYSTEM:-default}

# Builds the program, and other products that are named: build [PRODUCT ...]. Sets `binary`. It takes an optimised or a plain
# build if that is current. DMCHECK_BIN=FILE names a program that is built already: then nothing is built.
# shellcheck disable=SC2120  # most scripts need the program alone
build() {
    local product kind
    if [[ -n ${DMCHECK_BIN:-} ]]; then
        binary=$DMCHECK_BIN
    else
        kind=$(usual_kind dmcheck "$@")
        for product in dmcheck "$@"; do build_product "$kind" "$product"; done
        binary=$(programs_of "$kind")/dmcheck
    fi
    [[ -x $binary ]] || fail "no program at $binary"
}

# shellcheck disable=SC2120  # most scripts need the program alone
build_optimised() { DMCHECK_OPTIMISED=yes build "$@"; }

# usual_kind PRODUCT...: the fastest kind of build in which these are current, or else the one to make.
usual_kind() {
    local kind
    [[ -z ${DMCHECK_OPTIMISED:-} ]] || { echo optimised && return; }
    for kind in optimised quick plain; do
        if is_current $kind "$@"; then echo $kind && return; fi
    done
    echo quick
}

# Prints the programs that are built: a current optimised one, and then the newest.
built_programs() {
    local kind candidates=()
    ! is_current optimised dmcheck || echo "$(programs_of optimised)/dmcheck"
    for kind in optimised quick plain; do candidates+=("$(programs_of $kind)/dmcheck"); done
    ls -t "${candidates[@]}" 2>/dev/null || true
}

require_swift() {
    command -v swift >/dev/null || fail "no swift on the PATH: install Swift 6.3.1 or later (https://www.swift.org/install/linux)"
    [[ -n ${is_swift_checked:-} ]] || warn_of_old_swift
    is_swift_checked=yes
}

# The node uses `async let`, which older compilers can miscompile (swiftlang/swift issues 81771, 87481 and 88750).
warn_of_old_swift() {
    [[ $(swift --version 2>&1) =~ Swift\ version\ (([0-9]+)\.([0-9]+)(\.([0-9]+))?) ]] || return 0
    ((BASH_REMATCH[2] * 1000000 + BASH_REMATCH[3] * 1000 + ${BASH_REMATCH[5]:-0} < 6003001)) || return 0
    say "warning: Swift ${BASH_REMATCH[1]} can miscompile this program, so that a node crashes; install Swift 6.3.1 or later"
}

# swiftpm KIND build|test [OPTION ...]: runs `swift build` or `swift test` with the settings that all scripts share, so that none
# of them builds again what another has built. The caller may set these:
#
#   swift_package   the package's folder, if it is not this one
#   swift_targets   the targets to which the package is limited
#   swift_launcher  an array: the command that runs swift, such as `timeout 60`
#   slow_tests      `real` leaves out the tests that are long computations
swiftpm() {
    local kind=$1 command=$2 folder=${swift_package:-$root} options=() variables=() optimised=("${hot_modules[@]}") name
    shift 2
    # A release build compiles a whole module at once and writes no index, which takes the least processor time. With the last
    # option, types are not checked again for the module's interface.
    [[ $kind == plain ]] || options=(-c release -debug-info-format none -Xswiftc -no-emit-module-separately-wmo)
    case $kind in
        # With line tables, a backtrace names lines. Full debug information would take much longer.
        optimised) options+=(-Xswiftc -gline-tables-only) ;;
        # Assertions stay off, as in the optimised build.
        quick) options+=(--scratch-path "$folder/.build/quick" -Xcc -O0 -Xswiftc -Onone -Xswiftc -assert-config -Xswiftc Release) ;;
    esac
    if [[ -n ${DMCHECK_BUILD_SYSTEM:-} ]]; then
        options+=(--build-system "$DMCHECK_BUILD_SYSTEM")
    elif [[ $(swift build --help) == *' native '* ]]; then
        options+=(--build-system native)
    fi
    # SwiftPM compiles the manifests of all dependencies again whenever any variable differs, which takes a minute. So it
    # gets none that change from run to run. Only tests need those of the program.
    for name in CI DMCHECK_BUILD_SYSTEM DMCHECK_LEFT_OUT DMCHECK_OPTIMISED OLDPWD PWD SHLVL _; do variables+=(-u "$name"); done
    [[ $command == test ]] || for name in "${!DMCHECK_@}"; do variables+=(-u "$name"); done
    # Swift Testing would otherwise record a backtrace for every error that any code throws.
    variables+=("DMCHECK_SLOW_TESTS=${slow_tests:-yes}" SWT_SWIFT_ERROR_BACKTRACING_ENABLED=0)
    [[ ! -e $build_notes/quick-simulations ]] || optimised+=("${simulated_modules[@]}")
    [[ $kind != quick ]] || variables+=("DMCHECK_OPTIMISED_MODULES=${optimised[*]}")
    [[ -z ${DMCHECK_UNOPTIMISED_MODULES:-} ]] || variables+=("DMCHECK_UNOPTIMISED_MODULES=$DMCHECK_UNOPTIMISED_MODULES")
    [[ -z ${swift_targets:-} ]] || variables+=("DMCHECK_PART=$swift_targets")
    # A plan that is kept from a build with `--product` would build every product of every dependency.
    "${swift_launcher[@]}" env "${variables[@]}" swift "$command" --package-path "$folder" --disable-build-manifest-caching \
        "${options[@]}" "$@"
}

# note_programs KIND: asks SwiftPM where that build's programs are. The note is relative, so that the clone can be moved.
note_programs() {
    local folder draft=$build_notes/$BASHPID.draft swift_launcher=(timeout 60)
    mkdir -p "$build_notes" && folder=$(swiftpm "$1" build --show-bin-path) && [[ -n $folder ]] || return
    realpath -m --relative-to="$root" "$folder" >"$draft" && mv "$draft" "$build_notes/$1.folder"
}

# programs_of KIND: the folder of that build's programs. SwiftPM is asked only once, since scripts should start at once.
programs_of() {
    local note=$build_notes/$1.folder
    [[ -s $note || ! -d $root/.build ]] || ! command -v swift >/dev/null || note_programs "$1" 2>/dev/null || true
    if [[ -s $note ]]; then echo "$root/$(<"$note")"; else echo "$build_notes/none"; fi
}

# swift_build KIND [OPTION ...]
swift_build() { swiftpm "$1" build "${@:2}" && note_programs "$1"; }

# Adds `simulated_modules` to what the quick build optimises. The choice stays, or each change of script would compile them again.
optimise_simulations() { mkdir -p "$build_notes" && touch "$build_notes/quick-simulations"; }

# build_tests KIND: builds all programs and tests, or those of `swift_targets`.
build_tests() {
    local product note=$build_notes/$1
    mkdir -p "$build_notes"
    touch "$note-tests.begun"
    swift_build "$1" --build-tests || return
    for product in dmcheck dmcheck-bench dmcheck-chaos; do
        [[ " ${DMCHECK_UNOPTIMISED_MODULES:-} " != *" $product "* ]] || { rm -f "$note-$product.built" && continue; }
        [[ " ${swift_targets:-$product} " != *" $product "* ]] || continue
        touch -r "$note-tests.begun" "$note-$product.built"
        note_packages "$note-$product"
    done
}

# run_tests KIND [OPTION ...]: runs tests that are built, also those that a plain `swift test` skips.
#
# SwiftPM leaves the tests running when it is terminated, in a process group of their own. So it gets a session, which is ended
# whole. Without stdbuf, it would hold back the last lines, and with them the name of a test that hangs.
run_tests() (
    session_file=$(mktemp)
    trap 'end_session "$(<"$session_file")"; rm -f "$session_file"' EXIT
    # A second signal must not interrupt that.
    trap 'trap "" HUP INT PIPE TERM; exit 130' HUP INT PIPE TERM
    # shellcheck disable=SC2016  # for the inner shell
    swift_launcher=(setsid --wait bash -c 'echo $$ >"$0"; exec "$@"' "$session_file" "${swift_launcher[@]}" stdbuf -oL)
    swiftpm "$1" test --skip-build --disable-xctest "${@:2}" &
    wait $!
)

# end_session ID: terminates all processes of a session.
end_session() {
    local file status session
    for file in /proc/[0-9]*/stat; do
        { read -r status <"$file"; } 2>/dev/null || continue
        read -r _ _ _ session _ <<<"${status##*) }"
        [[ $session != "$1" ]] || kill "${status%% *}" 2>/dev/null || true
    done
}

# is_current KIND PRODUCT...: whether no source has changed since they were built.
is_current() {
    local kind=$1 folder product packages stamp sources
    folder=$(programs_of "$kind")
    for product in "${@:2}"; do
        # The first build writes Package.resolved, so only its content shows that packages were updated.
        packages=$build_notes/$kind-$product.resolved
        [[ ! -f $packages || -f $root/Package.resolved && $(<"$root/Package.resolved") == "$(<"$packages")" ]] || return 1
        stamp=$build_notes/$kind-$product.built sources=("$root/Package.swift" "$root/Sources")
        [[ $product == dmcheck ]] || sources+=("$root/Tests")
        # A build by hand leaves no stamp. What is shipped or measured must have one.
        [[ -f $stamp || -n ${DMCHECK_OPTIMISED:-} ]] || stamp=$folder/$product
        [[ -f $folder/$product && -f $stamp && -z $(find "${sources[@]}" -newer "$stamp" -print -quit) ]] || return 1
    done
}

# build_product KIND PRODUCT: builds only if a source has changed, because even an empty build reads all packages first.
build_product() {
    ! is_current "$1" "$2" || return 0
    require_swift
    install_missing
    mkdir -p "$build_notes"
    local note=$build_notes/$1-$2
    touch "$note.begun"
    [[ -e $(programs_of "$1")/dmcheck ]] || say "The first build takes some minutes. Later runs start at once."
    swift_build "$1" --product "$2" 2>&1 | show_build "$2" "$note.log" || fail "the build failed; its output is in $note.log"
    mv "$note.begun" "$note.built"
    note_packages "$note"
}

# note_packages NOTE: keeps the versions of the packages with which a product was built.
note_packages() { cp "$root/Package.resolved" "$1.resolved" 2>/dev/null || rm -f "$1.resolved"; }

# show_build PRODUCT FILE: shows a build's time, its number of finished modules and its errors, and saves its whole output in FILE.
show_build() {
    local terminal='' piece line='' status began=$SECONDS shown=-1 seconds text modules=0
    [[ ! -t 2 || ${TERM:-} == dumb ]] || terminal=yes
    : >"$2"
    while true; do
        seconds=$((SECONDS - began))
        printf -v text 'building %s: %d:%02d so far' "$1" $((seconds / 60)) $((seconds % 60))
        ((modules == 0)) || text+=", modules done: $modules"
        if [[ $terminal ]]; then
            ((seconds == shown)) || write_over "$text" >&2
        elif ((shown < 0 || seconds / 60 != shown / 60)); then
            say "$text"
        fi
        shown=$seconds
        # A large module is silent for minutes. After a time-out, whose status is above 128, the line is not complete.
        status=0
        IFS= read -r -t 1 piece || status=$?
        line+=$piece
        ((status <= 128)) || continue
        [[ -z $line ]] || printf '%s\n' "$line" >>"$2"
        [[ ! $line =~ $module_pattern ]] || modules=$((modules + 1))
        if [[ $line == *'error: '* ]]; then
            [[ -z $terminal ]] || write_over '' >&2
            say "$line"
        fi
        line=''
        ((status == 0)) || break
    done
    [[ -z $terminal ]] || write_over '' >&2
}
