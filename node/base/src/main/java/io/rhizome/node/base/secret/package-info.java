// SPDX-License-Identifier: Apache-2.0
/**
 * The secrets that policy names and each node keeps. Depends on no other package of the daemon.
 * Start reading at {@link io.rhizome.node.base.secret.NodeSecrets}.
 */
@NullMarked
package io.rhizome.node.base.secret;

import org.jspecify.annotations.NullMarked;
