name: long

on:
  # On Sundays. One run takes about half of a private repository's free minutes for a month, so each job skips this there.
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:
    inputs:
      minutes:
        description: minutes of chaos
        default: "30"
      seed:
        description: seed of the chaos run; drawn if empty
        default: ""
      seconds:
        description: seconds for each simulated scenario
        default: "210"

permissions:
  contents: read

env:
  # The program that is shipped is tested, because a compiler's bug can show only there.
  DMCHECK_OPTIMISED: "yes"

# The jobs keep GitHub's time limit of six hours: on a slow machine, the build alone takes over one. The scripts end what hangs.
jobs:
  test:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    runs-on: ubuntu-latest
    container:
      # Debian has Chromium as a package; Ubuntu has only a snap.
      image: swift:6.3-bookworm
      # Namespaces and small disks: without them the chaos run leaves some faults out.
      options: --privileged
    steps:
      - uses: actions/checkout@v4
      # Scripts/dev/lint gets biome, tsc and ruff with it.
      - run: apt-get update -q && apt-get install -y -q bzip2 curl
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: Scripts/test --all
      - name: files of a failed chaos run
        if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: chaos-test
          path: .cluster-chaos-*/
          include-hidden-files: true
          if-no-files-found: ignore
  # The demonstration, the tests and the installation with each build system, and then Swift's own commands.
  newest-swift:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    strategy:
      fail-fast: false
      matrix:
        # Empty is the scripts' own choice.
        build-system: ["", swiftbuild]
    runs-on: ubuntu-latest
    container:
      image: swift:latest
      options: --privileged
    env:
      DMCHECK_BUILD_SYSTEM: ${{ matrix.build-system }}
      DMCHECK_OPTIMISED: ""
    steps:
      - uses: actions/checkout@v4
      # This image cannot get a browser and the linters, which the job "test" has. Warnings still fail this job, so the tests
      # come first: they see only the warnings of what they compile.
      - shell: bash
        run: |
          CI=false Scripts/test | tee test.log
          CI=false Scripts/test --all | tee -a test.log
          ! grep '^note: see the findings of ' test.log
      - run: Scripts/run --nodes 3
      - run: Scripts/install
      - if: matrix.build-system == ''
        run: swift build && swift test
  chaos:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    runs-on: ubuntu-latest
    container:
      image: swift:6.3
      # Namespaces and small disks: without them some faults are left out.
      options: --privileged
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update -q && apt-get install -y -q iproute2
      # The run skips the faults that the machine does not permit, and lists them.
      - name: five nodes and every fault that this machine permits
        run: Scripts/chaos --nodes 5 --minutes "${MINUTES:-30}" ${SEED:+--seed "$SEED"} --dir .cluster-chaos-long
        env:
          MINUTES: ${{ inputs.minutes }}
          SEED: ${{ inputs.seed }}
      - name: nine nodes in three zones
        run: Scripts/chaos --nodes 9 --minutes 15 --dir .cluster-chaos-zones
      - name: shards so large that copies overlap with writes
        run: Scripts/chaos --minutes 10 --shard-megabytes 50 --dir .cluster-chaos-large
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: chaos
          path: .cluster-chaos-*/
          include-hidden-files: true
          if-no-files-found: ignore
  simulation:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    runs-on: ubuntu-latest
    container: swift:6.3
    steps:
      - uses: actions/checkout@v4
      # About sixty simulations of 210 seconds each take under four hours, however fast the machine is.
      - name: as many seeds as fit
        env:
          BUDGET: ${{ inputs.seconds || '210' }}
          DMCHECK_TRACES: .build/traces
        run: Scripts/test --long "$BUDGET"
      - name: traces of failing seeds
        if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: traces
          path: .build/traces/
          include-hidden-files: true
          if-no-files-found: ignore
  upgrade:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    runs-on: ubuntu-latest
    container: swift:6.3
    steps:
      - uses: actions/checkout@v4
        with:
          # The previous version is built from its commit.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$PWD" && Scripts/dev/test-upgrade
      - if: failure()
        run: tail -n 50 .cluster-upgrade/n*/log
  browser:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    runs-on: ubuntu-latest
    # Debian has Chromium as a package; Ubuntu has only a snap.
    container: swift:6.3-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: Scripts/dev/test-browser --screenshots .build/screenshots
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: screenshots
          path: .build/screenshots/
          include-hidden-files: true
          if-no-files-found: ignore
  spreadsheets:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    runs-on: ubuntu-latest
    container: swift:6.3-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: Scripts/dev/test-spreadsheets
  # The only job that meets a real platform.
  bluesky:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    runs-on: ubuntu-latest
    container: swift:6.3
    steps:
      - uses: actions/checkout@v4
      - run: Scripts/dev/test-bluesky
  packages:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    runs-on: ubuntu-latest
    container:
      image: swift:6.3-bookworm
      # debootstrap and the tests need mounts and namespaces.
      options: --privileged
    steps:
      - uses: actions/checkout@v4
      # Scripts/dev/test-hosts gets Kubernetes with it.
      - run: apt-get update -q && apt-get install -y -q bzip2 curl
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: Scripts/package --dir packages --fast --image
      - run: Scripts/dev/test-package packages/*.deb packages/*.tar.gz
      - run: Scripts/dev/test-image packages/*.image.tgz
      - run: Scripts/dev/test-hosts
  # The way of macOS and Windows: only Docker and the clone.
  docker:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - run: docker build -t localhost/dmcheck -f cluster/Containerfile .
      - run: docker save --output image.tar localhost/dmcheck && sudo Scripts/dev/test-image image.tar
      - name: Docker itself checks a list in a mounted folder, against a stand-in
        run: |
          python3 Tests/Tools/StandIns/groups.py 8000 >/dev/null &
          curl --silent --retry 30 --retry-connrefused --retry-delay 1 --output /dev/null http://127.0.0.1:8000/go/Pack250
          cd "$(mktemp -d)"
          printf 'Bluesky\nm0.example\nm1.example\n' >list.csv
          docker run --rm --network host -e DMCHECK_BLUESKY_URL=http://127.0.0.1:8000 -u "$(id -u):$(id -g)" \
            -v "${PWD}:/work" -w /work localhost/dmcheck check list.csv -o answers.csv
          test "$(grep -cE '^m0.example,.*,dm,|^m1.example,.*,non_dm,' answers.csv)" = 2
  figures:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    runs-on: ubuntu-latest
    # The count of instructions includes the system's libraries, and its goal was set on Debian 12.
    container: swift:6.3-bookworm
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update -q && apt-get install -y -q python3 valgrind
      - name: memory, instructions and requests meet their goals
        shell: bash
        run: |
          status=0
          Scripts/bench --strict || status=1
          Scripts/bench --strict --check --users 1000000 || status=1
          Scripts/bench --strict --relations --follows --quick || status=1
          for option in --instructions --check --dataset --graph --groups --answers; do
            Scripts/bench --strict "$option" || status=1
          done
          exit "$status"
  checks:
    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'
    strategy:
      fail-fast: false
      matrix:
        command:
          - Scripts/dev/sanitize thread
          - Scripts/dev/sanitize address
          - Scripts/dev/fuzz --seconds 300
          - Scripts/dev/planted-faults
          - Scripts/dev/test-damage
          - Scripts/dev/test-damage --nodes 1
          - DMCHECK_MANY_SHARDS=full Scripts/test --filter ShardLimitTests
          - Scripts/test --long 1800 --filter YearTests
          - Scripts/test --days-ahead 100
          - Scripts/test --days-ahead 4018
    runs-on: ubuntu-latest
    container:
      image: swift:6.3
      options: --privileged
    steps:
      - uses: actions/checkout@v4
      # Fuzzing continues from the corpus of earlier runs.
      - uses: actions/cache@v4
        if: contains(matrix.command, 'fuzz')
        with:
          path: .build-fuzz/corpora
          key: corpora-${{ github.run_id }}
          restore-keys: corpora-
      - run: ${{ matrix.command }}
      - name: inputs that crash a decoder, and runs with planted faults
        if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: found-${{ strategy.job-index }}
          path: |
            .build-fuzz/found/
            .build/planted-faults/runs/
          include-hidden-files: true
          if-no-files-found: ignore
