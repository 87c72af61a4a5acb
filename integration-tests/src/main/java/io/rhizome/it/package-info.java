// SPDX-License-Identifier: Apache-2.0
/**
 * The harness that runs node processes on loopback for tests, the demo and benchmarks.
 *
 * <p>Depends only on the wire protocol: nodes are started by the launcher and used like any client
 * would use them. Start reading at {@link io.rhizome.it.RealMesh}.
 */
@NullMarked
package io.rhizome.it;

import org.jspecify.annotations.NullMarked;
