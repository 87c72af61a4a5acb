// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Keeps the vectors of one job fit for one search index. A name may get another embedder while its
 * job runs, and nodes learn of that at different times. So the store keeps the embedder of the
 * job's first vectors, and each later answer is compared with it. Blocks. Not thread-safe.
 */
public final class JobVectors {
  private final JobStore store;
  private final Job job;
  private final Embedders embedders;
  private final Answers answers;
  private Optional<String> first = Optional.empty();

  /** Reads the answers of the job's results. */
  public interface Answers {
    /** Returns the answer of a successful result; empty if no node has it. */
    Optional<byte[]> of(ItemResult result) throws IOException;
  }

  public JobVectors(JobStore store, Job job, Embedders embedders, Answers answers) {
    this.store = store;
    this.job = job;
    this.embedders = embedders;
    this.answers = answers;
  }

  /** Says why an answer may not become a result of the job; empty if it may. */
  public Optional<String> checkResponse(byte[] answer) throws JobException, IOException {
    Optional<String> embedder = embedders.of(answer);
    if (embedder.isEmpty()) {
      return Optional.empty();
    }
    if (first.isEmpty()) {
      first = store.embedder(job);
    }
    if (first.isEmpty()) {
      first = Optional.of(store.keepEmbedder(job, ofEarlierResult().orElse(embedder.get())));
    }
    return embedders.denialReason(first.get(), embedder.get());
  }

  /** Finds the embedder of results that a node of release 0.6 has stored without noting it. */
  private Optional<String> ofEarlierResult() throws JobException, IOException {
    List<SliceState> states = store.slices(job);
    for (int number = 0; number < states.size(); number++) {
      if (!states.get(number).equals(SliceState.NEW)) {
        List<ItemResult> results = SliceResults.successful(store.results(job.slice(number)));
        if (!results.isEmpty()) {
          return answers.of(results.get(0)).flatMap(embedders::of);
        }
      }
    }
    return Optional.empty();
  }
}
