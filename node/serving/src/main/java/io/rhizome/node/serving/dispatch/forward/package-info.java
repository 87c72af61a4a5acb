// SPDX-License-Identifier: Apache-2.0
/**
 * Both ends of forwarding a request or a stream to a peer. Depends on {@code serving} and {@code
 * mesh}. Start reading at {@link io.rhizome.node.serving.dispatch.forward.GrpcForwarder}, which
 * calls a peer's {@link io.rhizome.node.serving.dispatch.forward.ForwardService}.
 */
@NullMarked
package io.rhizome.node.serving.dispatch.forward;

import org.jspecify.annotations.NullMarked;
