// SPDX-License-Identifier: Apache-2.0
/**
 * Both ends of copying a model between nodes. Depends on {@code models}, {@code mesh}, and the
 * policy in {@code routing} and {@code sites}. Start reading at {@link
 * io.rhizome.node.models.transfer.GrpcModelSource}, which calls a peer's {@code ModelService}.
 */
@NullMarked
package io.rhizome.node.models.transfer;

import org.jspecify.annotations.NullMarked;
