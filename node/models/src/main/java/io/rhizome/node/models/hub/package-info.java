// SPDX-License-Identifier: Apache-2.0
/**
 * Fetches models from outside the mesh: a Hugging Face hub or its mirror, or any web server. Start
 * reading at {@link io.rhizome.node.models.hub.HubClient}. Only the command line calls it.
 *
 * <p>A pull: {@code ModelPullCommand} -> {@code HubClient} -> {@code FileDownload} -> {@code
 * HubRequests}, with {@code HubToken} and {@code BrowserLogin} -> {@code OutboundHttp}, with {@code
 * Proxies} and {@code Authorities}.
 */
@NullMarked
package io.rhizome.node.models.hub;

import org.jspecify.annotations.NullMarked;
