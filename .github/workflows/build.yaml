# Tests each change on three systems, and publishes the packages of a tag such as v1.2.3.
name: build

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: .ci/lint

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/java
        with:
          cache: maven
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: mvn -B -ntp -Pfull -DskipTests verify
      - run: mvn -B -ntp verify
      - run: deploy/install --from node/daemon/target/rhizome

  test-desktop:
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, windows-2025]
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/java
        with:
          cache: maven
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: mvn -B -ntp verify

  # Builds each package on its own system, with Temurin's runtime. Installs the archive, and runs the demo on it.
  archive:
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, windows-2025]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/java
      - if: runner.os != 'Windows'
        run: deploy/install && deploy/demo --from ~/.local/lib/rhizome
      - if: runner.os == 'Windows'
        shell: cmd
        run: |
          call deploy\install.cmd || exit /b 1
          call deploy\demo.cmd --from "%LOCALAPPDATA%\Programs\rhizome"
      - if: runner.os == 'Linux' && github.ref_type == 'tag'
        run: deploy/package --from node/daemon/target/rhizome "linux-$(uname -m)" && mv target/packages/*.deb target/install
      - name: Check that the archive has its own Java
        shell: bash
        run: grep '^java:' target/install/*.components.tsv
      - uses: actions/upload-artifact@v4
        if: github.ref_type == 'tag'
        with:
          name: ${{ matrix.runner }}
          path: target/install/rhizome*
          compression-level: 0

  publish:
    if: github.ref_type == 'tag'
    needs: [lint, test, test-desktop, archive]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the tag names the revision in pom.xml, which is no snapshot
        run: |
          revision=$(sed -n 's|.*<revision>\(.*\)</revision>.*|\1|p' pom.xml)
          if [ "$GITHUB_REF_NAME" != "v$revision" ] || [ "$revision" != "${revision%-SNAPSHOT}" ]; then
            echo "the tag is $GITHUB_REF_NAME, but the revision in pom.xml is $revision; tag a commit with that revision and no -SNAPSHOT" >&2
            exit 1
          fi
      - uses: actions/download-artifact@v5
        with:
          path: target/packages
          merge-multiple: true
      - run: cp deploy/installers/install.sh deploy/installers/install.ps1 target/packages
      - run: cd target/packages && sha256sum rhizome* >SHA256SUMS
      - run: >-
          gh release create "$GITHUB_REF_NAME" target/packages/* --repo "$GITHUB_REPOSITORY"
          --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
        env:
          GH_TOKEN: ${{ github.token }}
