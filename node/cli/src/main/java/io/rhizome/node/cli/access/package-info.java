// SPDX-License-Identifier: Apache-2.0
/**
 * The commands for join tokens, sites and the keys of members. They write resources through {@code
 * policy}. Start reading at {@code TokenCreateCommand}.
 *
 * <p>A retirement: {@code RetireCommand} -> {@code Retirement} -> {@code NodeDrain}, {@code
 * StoreService} and {@code VoterPlanner}; {@code QueueRetirement} -> the node's {@code
 * QueueHandover}; then {@code Revocation}. {@code Departure} takes the same steps for {@code
 * rhizome leave}.
 */
@NullMarked
package io.rhizome.node.cli.access;

import org.jspecify.annotations.NullMarked;
