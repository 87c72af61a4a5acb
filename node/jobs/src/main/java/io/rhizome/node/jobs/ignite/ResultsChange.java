// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.SliceResults;
import java.io.Serializable;
import java.util.List;
import javax.cache.processor.EntryProcessor;
import javax.cache.processor.MutableEntry;
import org.jspecify.annotations.Nullable;

/** Adds results to a slice, or deletes its failed ones, on the primary replica. */
public final class ResultsChange implements EntryProcessor<String, byte[], Boolean>, Serializable {
  private static final long serialVersionUID = 1;

  private final byte @Nullable [] added;

  private ResultsChange(byte @Nullable [] added) {
    this.added = added;
  }

  /** Adds results for the items that have none. */
  static ResultsChange add(List<ItemResult> results) {
    return new ResultsChange(SliceResults.encode(results));
  }

  static ResultsChange dropFailed() {
    return new ResultsChange(null);
  }

  @Override
  public Boolean process(MutableEntry<String, byte[]> entry, Object... arguments) {
    byte[] stored = entry.getValue();
    if (stored == null && added != null) {
      entry.setValue(added);
      return true;
    }
    List<ItemResult> before = stored == null ? List.of() : SliceResults.decode(stored);
    List<ItemResult> after =
        added == null
            ? SliceResults.successful(before)
            : SliceResults.merge(before, SliceResults.decode(added));
    boolean changed = after.size() != before.size();
    if (changed || added != null) {
      // Write even if nothing changed, because some replicas may have missed the first write.
      entry.setValue(SliceResults.encode(after));
    }
    return changed;
  }
}
