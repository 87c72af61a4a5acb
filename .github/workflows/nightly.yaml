# Runs .ci/run and each stage of .ci/nightly every night, each on a machine of its own.
name: nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        shell: bash
        run: |
          commands=$(.ci/nightly --list | jq -Rnc '[".ci/run", ".ci/nightly " + inputs]')
          echo "commands=$commands" >>"$GITHUB_OUTPUT"

  check:
    needs: list
    name: ${{ matrix.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.list.outputs.commands) }}
    container:
      image: debian:12
      # The tests make network namespaces and loop devices, and start a Docker whose data cannot be on an overlay.
      # They also make control groups, which have no controllers in a container's own namespace.
      options: --privileged --init --volume /tmp --cgroupns host
    env:
      # Hides the runner's Docker, whose containers see neither the files nor the loopback of this one.
      DOCKER_HOST: unix:///nonexistent
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # Upgrades start from earlier commits.
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: ./.github/actions/java
      - name: Install the Python, Node.js and GCC that Debian 12 lacks
        run: |
          micromamba create -y -q -p /opt/tools -c conda-forge "python=$(cat .python-version)" nodejs=26 gcc=16
          for tool in python3 "python$(cat .python-version)" node npm npx cc gcc; do ln -s "/opt/tools/bin/$tool" /usr/local/bin; done
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: ${{ matrix.command }}
