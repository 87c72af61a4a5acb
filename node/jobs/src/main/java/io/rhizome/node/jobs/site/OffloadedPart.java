// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import java.util.List;

/**
 * A part of a job that another site runs. Not thread-safe.
 *
 * @param slices the part's slices that were unfinished when the states were read
 * @param states the states of all slices of the job; updated by this object's changes
 */
record OffloadedPart(
    JobStore store, Job job, Offload to, List<Integer> slices, List<SliceState> states) {
  /** Returns the slices that are still offloaded. */
  List<Integer> left() {
    return slices.stream().filter(number -> Offload.isOffloaded(states.get(number))).toList();
  }

  /** Returns the number of items that are still offloaded. */
  int items() {
    return left().stream().mapToInt(number -> job.slice(number).count()).sum();
  }

  /** Returns the number of items of the whole part whose results were fetched. */
  int fetched() {
    String owner = to.owner();
    int fetched = 0;
    for (int i = to.base(); i < states.size(); i++) {
      SliceState state = states.get(i);
      if (state.phase() == SliceState.Phase.DONE && state.owner().equals(owner)) {
        fetched += job.slice(i).count();
      }
    }
    return fetched;
  }

  /** Renews the claims of the remaining slices. */
  void renew() throws JobException {
    for (int number : left()) {
      change(number, SliceChange.renew(states.get(number)));
    }
  }

  /** Releases the claims of the remaining slices. */
  void release() throws JobException {
    for (int number : left()) {
      change(number, SliceChange.release(states.get(number)));
    }
  }

  /** Stores all results of a slice and marks it done. */
  void finish(Slice slice, List<ItemResult> results) throws JobException {
    store.storeResults(slice, results);
    int failed = (int) results.stream().filter(ItemResult::failed).count();
    change(slice.number(), SliceChange.finish(states.get(slice.number()), failed));
  }

  private void change(int number, SliceChange change) throws JobException {
    store.change(job.slice(number), change).ifPresent(state -> states.set(number, state));
  }
}
