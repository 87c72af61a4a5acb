// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.block;

import com.google.common.base.Suppliers;
import io.rhizome.node.jobs.Job;
import java.util.function.Supplier;

/**
 * Chooses the size of a job's blocks while its items arrive. A job with larger blocks than one item
 * still has a hundred slices, so that all nodes get some, and a crash loses little.
 */
public final class BlockSize {
  private final Supplier<BlockLimit> limit;

  /** Asks for the model's limit at most once, and not for a small job. */
  public BlockSize(Supplier<BlockLimit> limit) {
    this.limit = Suppliers.memoize(limit::get);
  }

  /** Returns the items of a block, for a job of so many items and bytes. May block. */
  public int items(int jobItems, long jobBytes) {
    int most = jobItems / Job.MANY_BLOCKS;
    if (most < 2) {
      return 1;
    }
    BlockLimit ofModel = limit.get();
    long fitting = (long) ofModel.bytes() * jobItems / Math.max(1, jobBytes);
    return (int) Math.max(1, Math.min(fitting, Math.min(most, ofModel.items())));
  }
}
