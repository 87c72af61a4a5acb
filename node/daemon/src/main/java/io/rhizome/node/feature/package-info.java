// SPDX-License-Identifier: Apache-2.0
/**
 * The interface through which features plug into the node, and the shared parts that they get.
 * Depends on the ports and the request path, which in turn know no feature. Start reading at {@link
 * io.rhizome.node.feature.Feature}.
 */
@NullMarked
package io.rhizome.node.feature;

import org.jspecify.annotations.NullMarked;
