// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.invariants;

/** A promise of the mesh that both kinds of storm check. */
public enum Invariant {
  RIGHT_ANSWER("no answer is wrong"),
  NAMED_MODEL("each answer is that of the model which it names"),
  PERMITTED_MODEL("only a permitted model answers"),
  DEADLINE("a request ends by its deadline"),
  HOLDER_IN_REACH("no request fails while a holder is in reach"),
  RESIDENCY("nothing is where policy forbids it"),
  DURABLE_WRITE("no acknowledged write is lost"),
  ONE_LEADER("a term has one leader"),
  SAME_VERSION("a version is the same everywhere"),
  MONOTONIC_POLICY("policy never goes back"),
  POLICY_ARRIVES("policy arrives wherever it can"),
  EXPLAINED_ERRORS("a fault explains each error in the log");

  private final String text;

  Invariant(String text) {
    this.text = text;
  }

  /** The promise as a sentence, under which storms report its violations. */
  public String text() {
    return text;
  }
}
