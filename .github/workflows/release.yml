name: release

# A tag such as v1.2.0 publishes a release. A run by hand only builds and tests the packages.
on:
  push:
    tags: ['v[0-9]*']
  workflow_dispatch:

permissions:
  contents: read

env:
  # Scripts/test then tests the build that is packaged.
  DMCHECK_OPTIMISED: "yes"

jobs:
  package:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    container:
      # The oldest system that the packages support.
      image: swift:6.3-bookworm
      # debootstrap and the test need mounts and namespaces.
      options: --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      # Scripts/dev/lint gets biome, tsc and ruff with it.
      - run: apt-get update -q && apt-get install -y -q bzip2 curl
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - name: build
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          Scripts/package --dir packages --image ${{ github.event_name == 'push' && '--tag "$GITHUB_REF_NAME"' || '' }}
      - run: Scripts/test --all
      - name: download the previous release, if there is one
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          apt-get install -y -q gh
          if tag=$(git describe --tags --abbrev=0 --match 'v[0-9]*' HEAD^) && gh release view "$tag"; then
            gh release download "$tag" --pattern '*_${{ matrix.architecture }}.deb' --dir previous
          else
            echo "::warning::No previous release: the upgrade is tested from this version to itself."
            cp -r packages previous
          fi
      - name: install, upgrade and remove
        run: |
          Scripts/dev/test-package packages/*.deb packages/*.tar.gz --previous previous/*.deb
          Scripts/dev/test-package packages/*.deb packages/*.tar.gz --suite trixie
      - name: run the image
        run: Scripts/dev/test-image packages/*.image.tgz
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.architecture }}
          path: packages/
          if-no-files-found: error

  publish:
    if: github.event_name == 'push'
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v4
        with:
          path: source
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - name: publish the image
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,} version=${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for machine in x86_64 aarch64; do
            docker load --input dmcheck-*-"$machine".image.tgz
            docker tag localhost/dmcheck:latest "$image:$version-$machine"
            docker push "$image:$version-$machine"
          done
          tags=(--tag "$image:$version")
          [[ $version == *-* ]] || tags+=(--tag "$image:latest")
          docker buildx imagetools create "${tags[@]}" "$image:$version"-{x86_64,aarch64}
          for file in compose.yml compose-three.yml kubernetes.yml kubernetes-rescue.yml; do
            sed "s|localhost/dmcheck:latest|$image:$version|" "source/cluster/$file" >"$file"
          done
          cp source/cluster/Caddyfile .
      - name: publish
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          # GitHub does not allow ~ in file names.
          shopt -s nullglob
          for file in *~*; do mv "$file" "${file//\~/.}"; done
          files=(dmcheck* compose.yml compose-three.yml kubernetes.yml kubernetes-rescue.yml Caddyfile)
          sha256sum "${files[@]}" >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes \
            --prerelease=${{ contains(github.ref_name, '-') }} "${files[@]}" SHA256SUMS
