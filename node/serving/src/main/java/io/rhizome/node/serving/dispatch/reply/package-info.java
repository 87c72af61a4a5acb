// SPDX-License-Identifier: Apache-2.0
/**
 * How a request ends: the callbacks that take its answer, and its errors with their gRPC and HTTP
 * status. Start reading at {@link io.rhizome.node.serving.dispatch.reply.Reply}.
 */
@NullMarked
package io.rhizome.node.serving.dispatch.reply;

import org.jspecify.annotations.NullMarked;
