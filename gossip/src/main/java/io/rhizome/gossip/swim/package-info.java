// SPDX-License-Identifier: Apache-2.0
/**
 * The membership protocol: SWIM with Lifeguard's refinements. Start at {@link
 * io.rhizome.gossip.swim.Swim}, the state machine; this package also has its failure detector and
 * its schedules. Its parts, each of which uses only those before it, are {@code records}, {@code
 * port}, {@code spread} and {@code members}. All import only {@code io.rhizome.gossip}, the JDK,
 * JSpecify and Netty's primitive maps. Time, randomness and IO are passed in.
 *
 * <p>Gossip across a metered link: {@code GossipSiteLinks} -> {@code SiteMap} -> {@code SiteTree}
 * -> {@code Bridges}; {@code SiteWatch} finds outages.
 */
@NullMarked
package io.rhizome.gossip.swim;

import org.jspecify.annotations.NullMarked;
