// SPDX-License-Identifier: Apache-2.0
/**
 * The connections of the HTTP port: limits, TLS, and the details of HTTP/1. Knows no route. Start
 * reading at {@link io.rhizome.node.serving.ports.rest.connection.RestConnections}.
 */
@NullMarked
package io.rhizome.node.serving.ports.rest.connection;

import org.jspecify.annotations.NullMarked;
