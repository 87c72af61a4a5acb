// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.block;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the items of one request by what a job's last answer took. A live request may have to wait
 * for a whole model call, so the blocks of a slow model run in parts. Until the first answer, items
 * run alone. Thread-safe.
 */
public final class BlockPace {
  /** A request itself costs about a hundredth of this. */
  private static final long TARGET_MICROS = 20_000;

  private static final long TARGET_ANSWER_BYTES = 1 << 20;

  private final Map<JobId, Integer> mostItems = new ConcurrentHashMap<>();
  private final Set<JobId> unjoined = ConcurrentHashMap.newKeySet();

  /** Returns the most items for the job's next request. */
  public int mostItems(Job job) {
    return unjoined.contains(job.id())
        ? 1
        : Math.min(job.blockItems(), mostItems.getOrDefault(job.id(), 1));
  }

  /** Learns from the encoded answer to so many items. An engine's answer has no run time. */
  public void onAnswer(Job job, int items, byte[] answer) throws IOException {
    if (job.blockItems() > 1) {
      InferParameter micros =
          RawMessages.inferResponse(answer).getParametersMap().get(InferenceCodec.RUN_MICROS);
      long byTime =
          micros == null ? 1 : items * TARGET_MICROS / Math.max(1, micros.getInt64Param());
      long bySize = items * TARGET_ANSWER_BYTES / Math.max(1, answer.length);
      mostItems.put(job.id(), (int) Math.max(1, Math.min(byTime, bySize)));
    }
  }

  /** Runs all further items of the job alone, because a holder cannot join them. */
  public void stopJoining(Job job) {
    unjoined.add(job.id());
  }

  /** Forgets all other jobs. */
  public void retain(Set<JobId> jobs) {
    mostItems.keySet().retainAll(jobs);
    unjoined.retainAll(jobs);
  }
}
