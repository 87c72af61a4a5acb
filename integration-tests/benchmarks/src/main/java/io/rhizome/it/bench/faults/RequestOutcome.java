// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

/** The outcome of a request at its client. */
public enum RequestOutcome {
  /** The request succeeded. */
  ANSWERED,
  /** The request was rejected because of overload, with a retry hint. */
  REJECTED,
  /** The client cancelled the request deliberately. */
  CANCELLED,
  /** The request failed with another error or never completed. */
  FAILED
}
