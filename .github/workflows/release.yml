# SPDX-License-Identifier: MIT
# Publishes what script/release builds for a tag. Only the job `publish` may write, and it runs no
# code of the repository. `script/soak workflows` lints this file; no test runs it.
name: Release
on:
  push:
    tags: ["v[0-9]*"]
permissions: {}
jobs:
  build:
    permissions:
      contents: read
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The builds make mounts. Images need a volume, because an overlay cannot lie on another one.
      options: --privileged --init --volume /var/lib/containers
    steps:
      - run: | # Node.js needs libatomic1
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git libatomic1
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the Debian package's version counts the commits
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: git config --global --add safe.directory '*' && script/release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: build/release/
          if-no-files-found: error
  publish:
    needs: build
    permissions:
      contents: write
      packages: write
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: sha256sum --check SHA256SUMS
      - name: Push the image
        run: |
          version=${GITHUB_REF_NAME#v}
          image=ghcr.io/${GH_REPO,,}:$version # the registry refuses capitals
          docker load --input "aryavarth-$version-image-amd64.tar.gz"
          docker tag "aryavarth:$version" "$image"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$image"
      - name: Attach the files
        run: |
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "$GITHUB_REF_NAME" \
            --notes 'CHANGELOG.md says what has changed, and how to upgrade.' aryavarth* SHA256SUMS
