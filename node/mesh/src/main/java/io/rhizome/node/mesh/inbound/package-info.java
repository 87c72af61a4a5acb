// SPDX-License-Identifier: Apache-2.0
/**
 * Limits on inbound connections whose peers are not authenticated yet, for the mesh port and the
 * public ports. Depends only on Netty.
 *
 * <p>Start reading at {@link io.rhizome.node.mesh.inbound.ProgressLimit}.
 */
@NullMarked
package io.rhizome.node.mesh.inbound;

import org.jspecify.annotations.NullMarked;
