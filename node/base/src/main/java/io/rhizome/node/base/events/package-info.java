// SPDX-License-Identifier: Apache-2.0
/**
 * The sink in which features record events for the history of the mesh, and what pipelines tell
 * alerts. Depends on no other package of the node. Start reading at {@link
 * io.rhizome.node.base.events.EventSink}.
 */
@NullMarked
package io.rhizome.node.base.events;

import org.jspecify.annotations.NullMarked;
