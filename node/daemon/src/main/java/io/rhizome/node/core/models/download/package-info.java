// SPDX-License-Identifier: Apache-2.0
/**
 * Fetches models from peers, through the port {@code SwarmCalls}. Start reading at {@code
 * ModelDownloads}.
 */
@NullMarked
package io.rhizome.node.core.models.download;

import org.jspecify.annotations.NullMarked;
