// SPDX-License-Identifier: Apache-2.0
/**
 * The HTTP client for engines: their addresses, the connections to them, and the readers of their
 * responses. Of this feature, it uses only {@code probe}. Start reading at {@link
 * io.rhizome.node.engines.http.EngineHttp}.
 */
@NullMarked
package io.rhizome.node.engines.http;

import org.jspecify.annotations.NullMarked;
