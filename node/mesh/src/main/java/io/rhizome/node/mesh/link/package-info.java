// SPDX-License-Identifier: Apache-2.0
/**
 * What a node measures on its links, and the time-outs and windows that follow from it. Opens no
 * connection. Start reading at {@code LinkProfile}.
 *
 * <p>A link's class and time-outs: {@code LinkSampler} -> {@code LinkEstimate} -> {@code
 * LinkProfiles} -> {@code CallTimeouts} and {@code ConnectionTimeouts}.
 *
 * <p>{@code SendWindow} keeps a large message from filling the queues on its path.
 */
@NullMarked
package io.rhizome.node.mesh.link;

import org.jspecify.annotations.NullMarked;
