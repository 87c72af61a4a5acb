// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

/**
 * The arrival of a client's request at a port.
 *
 * @param id the request id; empty if the port's protocol has no place for one
 * @param nanos the time at which its headers arrived, on the node's monotonic clock
 */
public record Arrival(String id, long nanos) {}
