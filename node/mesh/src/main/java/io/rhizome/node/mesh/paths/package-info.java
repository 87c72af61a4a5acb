// SPDX-License-Identifier: Apache-2.0
/**
 * Decides which path leads to each peer, and when to probe it. Has no threads or sockets, so the
 * simulator runs it too. Of {@code mesh}, it uses only {@code link}. Start reading at {@link
 * io.rhizome.node.mesh.paths.PathTable}.
 */
@NullMarked
package io.rhizome.node.mesh.paths;

import org.jspecify.annotations.NullMarked;
