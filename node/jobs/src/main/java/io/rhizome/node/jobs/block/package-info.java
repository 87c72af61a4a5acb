// SPDX-License-Identifier: Apache-2.0
/**
 * Runs and stores small items together, while each keeps its own result. Start reading at {@link
 * io.rhizome.node.jobs.block.Block}. Depends on the job's values, and on the codec of requests. It
 * has no threads, clocks or IO.
 */
@NullMarked
package io.rhizome.node.jobs.block;

import org.jspecify.annotations.NullMarked;
