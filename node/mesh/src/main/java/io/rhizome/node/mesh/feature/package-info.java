// SPDX-License-Identifier: Apache-2.0
/**
 * How a subject plugs into the node: its services, routes, metrics and problems, and who may call
 * them. Start reading at {@link io.rhizome.node.mesh.feature.Feature}.
 */
@NullMarked
package io.rhizome.node.mesh.feature;

import org.jspecify.annotations.NullMarked;
