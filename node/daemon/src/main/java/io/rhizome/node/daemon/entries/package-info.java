// SPDX-License-Identifier: Apache-2.0
/**
 * Tells clients that move at which nodes they may enter the mesh. Start reading at {@link
 * io.rhizome.node.daemon.entries.EntriesFeature}. Depends on no other feature.
 */
@NullMarked
package io.rhizome.node.daemon.entries;

import org.jspecify.annotations.NullMarked;
