// SPDX-License-Identifier: Apache-2.0
/**
 * Splits one large request into parts for several holders, and joins their answers. Depends on the
 * scheduler, and on the replies and tensors of serving. Start with {@link
 * io.rhizome.node.serving.dispatch.share.SharedRun}.
 */
@NullMarked
package io.rhizome.node.serving.dispatch.share;

import org.jspecify.annotations.NullMarked;
