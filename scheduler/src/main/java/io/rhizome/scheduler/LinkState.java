// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

/** The state of a link between two sites. Requests avoid a link that is not open. */
public enum LinkState {
  OPEN("open"),
  /** The link has carried its {@code monthlyCapGb}. */
  CAP_SPENT("monthly cap spent"),
  /** The time of day is within one of the link's {@code expectedOutages}. */
  EXPECTED_OUTAGE("expected outage");

  private final String text;

  LinkState(String text) {
    this.text = text;
  }

  /** The display name. */
  public String text() {
    return text;
  }
}
