// SPDX-License-Identifier: Apache-2.0
/**
 * Network coordinates, which estimate the round-trip time between any two members. Each member
 * derives its coordinate from its own probes.
 *
 * <p>Start with {@link io.rhizome.gossip.coordinate.Vivaldi}, which computes the {@link
 * io.rhizome.gossip.coordinate.Coordinate} sent to peers. Depends only on the JDK, JSpecify and
 * {@code NodeId}; randomness and samples are passed in.
 */
@NullMarked
package io.rhizome.gossip.coordinate;

import org.jspecify.annotations.NullMarked;
