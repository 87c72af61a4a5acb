# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Functions for the checks of the packages. Source it in the root of the checkout. It changes to a temporary
# directory, and stops the nodes that start_node started when the script exits.
set -euo pipefail

checkout=$PWD
packages=$(realpath "${RHIZOME_PACKAGES:?must name the directory that deploy/package wrote}")
port=${RHIZOME_FIRST_PORT:-25500}
scratch=$(mktemp -d)
started=()
# These nodes run for too short a time to gain from the optimizing compiler.
export RHIZOME_JAVA_OPTS=-XX:TieredStopAtLevel=1
# shellcheck disable=SC2034 # used by the scripts that source this file
{
  first_ports=(--http-port "$port" --api-port $((port + 1)) --mesh-port $((port + 2)))
  second_ports=(--http-port $((port + 10)) --api-port $((port + 11)) --mesh-port $((port + 12)))
  second_node=127.0.0.1:$((port + 11))
}
cd "$scratch"

fail() {
  echo "FAILED: $*" >&2
  exit 1
}

# A script replaces this function if it starts something other than by start_node.
stop_others() {
  :
}

clean_up() {
  local status=$?
  stop_others || true
  kill "${started[@]}" 2>/dev/null || true
  wait
  [ $status = 0 ] || find . -maxdepth 1 -name '*.log' -exec tail -n 30 {} + >&2
  rm -rf "$scratch"
}
trap clean_up EXIT

# retry COMMAND...: repeats a command until it succeeds, for at most five minutes.
retry() {
  local end=$((SECONDS + 300))
  until "$@"; do
    [ $SECONDS -lt $end ] || fail "$*"
    sleep 3
  done
}

# start_node NAME COMMAND...: runs a node in the background, and waits until it is ready.
start_node() {
  : >"$1.log"
  "${@:2}" </dev/null >>"$1.log" 2>&1 &
  started+=($!)
  local end=$((SECONDS + 600))
  until grep '^ready: ' "$1.log"; do
    kill -0 $! || fail "the node $1 has ended"
    [ $SECONDS -lt $end ] || fail "the node $1 is not ready after ten minutes"
    sleep 1
  done
}

# serve_release DIRECTORY: serves a directory on loopback, and sets RELEASE to its URL.
serve_release() {
  python3 -m http.server --bind 127.0.0.1 --directory "$1" $((port + 20)) >server.log 2>&1 &
  started+=($!)
  export RELEASE=http://127.0.0.1:$((port + 20))
  retry curl -fs "$RELEASE/SHA256SUMS"
}

# unpack PLATFORM: unpacks that platform's archive into the directory PLATFORM.
unpack() {
  mkdir "$1"
  tar -C "$1" --strip-components 1 -xzf "$packages"/rhizome-[0-9]*-"$1".tar.gz
}

# Points later commands at the first ports and the directory `mesh`, and keeps engines out of the user's home.
use_scratch_mesh() {
  export RHIZOME_NODE=127.0.0.1:$((port + 1)) RHIZOME_OPERATOR_KEY=$scratch/mesh/operator.key
  export DJL_CACHE_DIR=$scratch/engines
}

# push_digits FILE NAME [OPTION...]
push_digits() {
  rhizome model push "$1" --name "${@:2}" \
    --preprocess 'decode(gray) resize(8,8) scale(1/240)' --postprocess 'softmax topk(1)'
}

push_torchscript() {
  push_digits "$checkout/deploy/models/digits.pt" torchscript \
    --input 'pixels:FP32[-1,1,8,8]' --output 'logits:FP32[-1,10]'
}

# expect PATTERN COMMAND...: prints the command's output, and fails unless a line of it matches.
expect() {
  local output
  output=$("${@:2}") || fail "${*:2}: $output"
  echo "$output"
  grep -Eq -- "$1" <<<"$output" || fail "no line matches '$1': ${*:2}"
}

# expect_refusal PATTERN COMMAND...: the command must fail, and a line of its output must match.
expect_refusal() {
  ! "${@:2}" >refusal 2>&1 || fail "not refused: ${*:2}"
  expect "$1" cat refusal
}

# compare_models FROM TO: moves an ONNX model and a text model, which only the node FROM holds, to the node TO.
# Both nodes must give the same answers.
compare_models() {
  retry push_digits "$checkout/deploy/models/digits.onnx" digits
  rhizome model push "$checkout/node/executor/src/test/resources/tasks/sentiment" --name sentiment
  compare_model "$1" "$2" digits --input "$checkout/deploy/models/seven.png"
  compare_model "$1" "$2" sentiment --text 'a good film' --text 'a bad film'
}

compare_model() {
  expect "^served by $1 " rhizome infer "${@:3}" | tee expected
  retry rhizome model load "$3" --on "$2"
  rhizome model unload "$3" --on "$1"
  expect "^served by $2 " retry rhizome infer "${@:3}" | tee actual
  diff <(grep -v '^served by' expected) <(grep -v '^served by' actual) || fail "$3 answers differently on $2"
}

# recognise_digit EXAMPLES: a newcomer's three commands, with no setting and no second try. The node takes the
# usual ports and looks for engines on loopback, so call this only in a network of its own.
recognise_digit() {
  start_node first rhizome up
  push_digits "$1/digits.onnx" digits
  expect '^7\b' rhizome infer digits --input "$1/seven.png"
}
