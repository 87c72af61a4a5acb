// SPDX-License-Identifier: Apache-2.0
/**
 * Decides when a node may switch to another release of Rhizome. There is no coordinator. {@link
 * io.rhizome.scheduler.upgrade.Waves} opens one group of sites after another, and {@link
 * io.rhizome.scheduler.upgrade.Turns} keeps nodes that back each other up from switching at once.
 *
 * <p>Depends only on gossip's value types. The package {@code daemon.upgrade} drives it.
 */
@NullMarked
package io.rhizome.scheduler.upgrade;

import org.jspecify.annotations.NullMarked;
