// SPDX-License-Identifier: Apache-2.0
/**
 * A bounded queue on disk, for records that must outlast an outage. Depends only on {@code
 * runtime}. Start reading at {@link io.rhizome.node.queue.DiskQueue}.
 */
@NullMarked
package io.rhizome.node.queue;

import org.jspecify.annotations.NullMarked;
