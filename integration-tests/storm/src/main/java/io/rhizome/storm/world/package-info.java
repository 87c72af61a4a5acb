// SPDX-License-Identifier: Apache-2.0
/**
 * What a scenario works with inside a virtual world: hosts, a mesh of real nodes, the command line
 * and HTTP clients. Scenarios are plain blocking code. Start at {@link
 * io.rhizome.storm.world.World}.
 */
@NullMarked
package io.rhizome.storm.world;

import org.jspecify.annotations.NullMarked;
