// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.swim.port.SwimCounters;

/**
 * Counts since the start, as of the last tick.
 *
 * @param packetsIn datagrams received, the dropped ones included
 * @param packetsOut datagrams sent
 * @param bytesIn payload bytes received
 * @param bytesOut payload bytes sent
 * @param droppedNotSealed received but not in the sealed format
 * @param droppedIncompatible sealed by a node with no common protocol version
 * @param droppedNotAuthentic sealed with another key or by a node that is not enrolled, or altered
 * @param droppedReplayed seen before, or too old to tell
 * @param droppedMalformed sealed by a member, but not understood
 * @param droppedUnsent not sent: the name did not resolve, or the socket would not take it
 * @param swim the protocol counters
 */
public record GossipStats(
    long packetsIn,
    long packetsOut,
    long bytesIn,
    long bytesOut,
    long droppedNotSealed,
    long droppedIncompatible,
    long droppedNotAuthentic,
    long droppedReplayed,
    long droppedMalformed,
    long droppedUnsent,
    SwimCounters swim) {}
