// SPDX-License-Identifier: Apache-2.0
/**
 * The recent slow and failed requests of this node, and the service for them and for {@code bench}.
 * Start reading at {@link io.rhizome.node.observability.requests.RecentRequests}.
 */
@NullMarked
package io.rhizome.node.observability.requests;

import org.jspecify.annotations.NullMarked;
