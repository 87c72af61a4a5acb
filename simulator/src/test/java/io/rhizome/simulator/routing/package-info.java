// SPDX-License-Identifier: Apache-2.0
/** Tests of the routing simulation. */
@NullMarked
package io.rhizome.simulator.routing;

import org.jspecify.annotations.NullMarked;
