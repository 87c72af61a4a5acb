// SPDX-License-Identifier: Apache-2.0
/** Tests of swarms in virtual time. */
@NullMarked
package io.rhizome.simulator.swarm;

import org.jspecify.annotations.NullMarked;
