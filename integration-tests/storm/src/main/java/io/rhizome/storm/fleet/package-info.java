// SPDX-License-Identifier: Apache-2.0
/**
 * The storm of a fleet: a head office, and ships behind NATs and prices. Start at {@link
 * io.rhizome.storm.fleet.FleetStorm}.
 */
@NullMarked
package io.rhizome.storm.fleet;

import org.jspecify.annotations.NullMarked;
