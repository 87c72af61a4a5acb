# Tests each change on three JDKs, and publishes the packages of a tag such as v1.2.3.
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
      - run: .ci/lint

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        java: [17, 21, 25]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven
      - run: mvn -B -ntp -Pfull -DskipTests verify
        if: matrix.java == 17
      - run: mvn -B -ntp verify
      - run: deploy/install --from node/daemon/target/rhizome

  publish:
    if: github.ref_type == 'tag'
    needs: [lint, test]
    runs-on: ubuntu-24.04
    container: debian:12 # deploy/package links the Java runtimes from Debian's packages.
    timeout-minutes: 45
    permissions:
      contents: write
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates gh git maven openjdk-17-jdk-headless zip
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
      - run: deploy/package
      - run: >-
          gh release create "$GITHUB_REF_NAME" target/packages/* --repo "$GITHUB_REPOSITORY"
          --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
        env:
          GH_TOKEN: ${{ github.token }}
