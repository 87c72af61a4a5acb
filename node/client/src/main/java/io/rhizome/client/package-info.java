// SPDX-License-Identifier: Apache-2.0
/**
 * The Java client library. Start reading at {@link io.rhizome.client.RhizomeClient}. Requests,
 * responses and jobs are the messages of the gRPC protocol.
 *
 * <p>Depends on {@code calls} and {@code entry}, and on nothing of the daemon.
 */
@NullMarked
package io.rhizome.client;

import org.jspecify.annotations.NullMarked;
