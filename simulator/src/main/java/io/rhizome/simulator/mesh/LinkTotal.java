// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

/**
 * The traffic from one site to another after the warm-up, in bytes with IP headers.
 *
 * @param requestBytes requests and answers
 * @param modelBytes downloads of models
 * @param controlBytes gossip, load probes and placement's reports
 * @param losses the times that packet loss hit a message, whether or not it was sent again
 */
public record LinkTotal(
    String from,
    String to,
    long requestBytes,
    long modelBytes,
    long controlBytes,
    double cost,
    long losses) {

  /** Returns all bytes. */
  public long bytes() {
    return requestBytes + modelBytes + controlBytes;
  }
}
