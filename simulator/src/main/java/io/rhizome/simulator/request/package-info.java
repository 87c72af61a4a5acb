// SPDX-License-Identifier: Apache-2.0
/**
 * The one engine for simulated requests, which runs the production classes for dispatch and
 * admission at each node.
 *
 * <p>A scenario supplies the nodes, as subclasses of {@link
 * io.rhizome.simulator.request.RequestNode}. Those of a mesh learn of each other by gossip, and
 * those of a routing scenario are told. Start reading at {@link
 * io.rhizome.simulator.request.SimRequest}. Depends on the scheduler, the links and the simulated
 * engines.
 */
@NullMarked
package io.rhizome.simulator.request;

import org.jspecify.annotations.NullMarked;
