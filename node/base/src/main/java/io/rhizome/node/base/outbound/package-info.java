// SPDX-License-Identifier: Apache-2.0
/**
 * Connections to servers outside the mesh: the one HTTP client, the proxy that the environment
 * names, and the certificate authorities that this machine trusts. Depends only on {@code secret}.
 * Start reading at {@link io.rhizome.node.base.outbound.OutboundHttp}.
 */
@NullMarked
package io.rhizome.node.base.outbound;

import org.jspecify.annotations.NullMarked;
