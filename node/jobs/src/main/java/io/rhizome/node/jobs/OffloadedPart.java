// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.util.List;

/**
 * A part of a job that another site works on. One thread.
 *
 * @param slices those of the part that were not done when it was looked at
 * @param states of all the job's slices; kept up with what is changed here
 */
record OffloadedPart(
    JobStore store, Job job, Offload to, List<Integer> slices, List<SliceState> states) {
  /** Those of its slices that are still there. */
  List<Integer> left() {
    return slices.stream().filter(number -> Offload.isAway(states.get(number))).toList();
  }

  /** How many items these have. */
  int items() {
    return left().stream().mapToInt(number -> job.slice(number).count()).sum();
  }

  /** Items of the whole part whose results are here. */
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

  /** Says that others need not do what is left. */
  void renew() throws JobException {
    for (int number : left()) {
      change(number, SliceChange.renew(states.get(number)));
    }
  }

  /** Has others do what is left. */
  void release() throws JobException {
    for (int number : left()) {
      change(number, SliceChange.release(states.get(number)));
    }
  }

  /** Keeps the results of all items of a slice. */
  void finish(Slice slice, List<ItemResult> results) throws JobException {
    store.keep(slice, results);
    int failed = (int) results.stream().filter(ItemResult::failed).count();
    change(slice.number(), SliceChange.finish(states.get(slice.number()), failed));
  }

  private void change(int number, SliceChange change) throws JobException {
    store.change(job.slice(number), change).ifPresent(state -> states.set(number, state));
  }
}
