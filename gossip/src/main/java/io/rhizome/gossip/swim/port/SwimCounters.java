// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.port;

/**
 * Protocol counters since the start.
 *
 * @param refutations suspicions of this node that it refuted with a new incarnation
 * @param recordsRejected records with an invalid signature, unenrolled owner or malformed value
 * @param recordsOverCap records and members dropped because of a limit
 * @param membersDied members that this node declared dead
 * @param suspicionsIgnored suspicions ignored for routing because their source has too many
 *     unconfirmed ones
 */
public record SwimCounters(
    long refutations,
    long recordsRejected,
    long recordsOverCap,
    long membersDied,
    long suspicionsIgnored) {}
