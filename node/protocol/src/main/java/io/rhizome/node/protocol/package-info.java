// SPDX-License-Identifier: Apache-2.0
/**
 * Wire formats: generated messages, hop metadata, a scanner that reads a request's routing fields
 * without parsing its tensors, and TLS key pinning.
 *
 * <p>Start reading at {@link io.rhizome.node.protocol.HopMetadata}. Depends on gRPC, protobuf and
 * the value types of {@code io.rhizome.gossip}.
 */
@NullMarked
package io.rhizome.node.protocol;

import org.jspecify.annotations.NullMarked;
