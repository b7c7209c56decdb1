name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    container:
      # Debian has Chromium as a package; Ubuntu has only a snap.
      image: swift:6.3-bookworm
      # Namespaces and small disks: without them the chaos run leaves some faults out.
      options: --privileged
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
      # Scripts/dev/lint gets biome, tsc and ruff with it.
      - run: apt-get update -q && apt-get install -y -q bzip2 curl
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      # Ends before the job does, so that its files can still be uploaded.
      - name: test
        timeout-minutes: 210
        run: .ci/run
      - name: files of a failed chaos run
        if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: chaos
          path: .cluster-chaos-*/
          include-hidden-files: true
          if-no-files-found: ignore
