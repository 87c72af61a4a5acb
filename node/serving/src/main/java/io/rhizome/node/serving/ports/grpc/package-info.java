// SPDX-License-Identifier: Apache-2.0
/**
 * The public gRPC port: the Open Inference Protocol, health, reflection, and {@code rhizome.v1} for
 * operators.
 *
 * <p>Start reading at {@link io.rhizome.node.serving.ports.grpc.ApiServer}. Hop metadata from
 * clients is ignored: this node is always the entry node of their requests.
 *
 * <p>A command with {@code --on}: {@code NodeClient} -> {@code RelayedChannel} -> the entry's
 * {@code CommandRelay} -> the target's {@code RelayedCommands} -> {@code AdminGuard} -> the
 * service.
 */
@NullMarked
package io.rhizome.node.serving.ports.grpc;

import org.jspecify.annotations.NullMarked;
