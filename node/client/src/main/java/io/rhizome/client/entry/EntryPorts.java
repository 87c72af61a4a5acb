// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.NodeAddress;
import java.net.InetAddress;

/**
 * How to reach an entry that has answered a probe.
 *
 * @param grpc the gRPC port, whose transport is known
 * @param credentials the keys to send, and the anchors that the entry must be verified with
 * @param ip the address at which the entry answered
 * @param httpPort 0 if the entry offers none, or none that is as safe as its gRPC port
 */
public record EntryPorts(
    NodeAddress grpc, Credentials credentials, InetAddress ip, int httpPort, boolean httpTls) {}
