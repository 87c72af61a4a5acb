// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Embedders;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.JobVectors;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceResults;
import io.rhizome.node.jobs.block.ResultBuffer;
import io.rhizome.node.jobs.journal.AnswerFiles;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores and finds the files of results. A large response or a pack is stored in the journals of a
 * majority before its result exists, and eventually on all nodes. Thread-safe.
 */
final class ResultWriter {
  private static final Logger log = LoggerFactory.getLogger(ResultWriter.class);

  /** The maximum number of responses fetched from one peer per pass. */
  static final int MAX_FETCHED = 4_096;

  private final String self;
  private final AnswerFiles files;
  private final SitePeers peers;
  private final MajorityReplicator replicator;
  private final Embedders embedders;

  ResultWriter(
      String self,
      AnswerFiles files,
      SitePeers peers,
      MajorityReplicator replicator,
      Embedders embedders) {
    this.self = self;
    this.files = files;
    this.peers = peers;
    this.replicator = replicator;
    this.embedders = embedders;
  }

  /** Returns the check for a series of a job's answers, which reads the store only once. */
  JobVectors vectorsOf(JobStore store, Job job) {
    return new JobVectors(store, job, embedders, readerOf(store, job));
  }

  /** Returns an empty buffer for the results of a slice. */
  ResultBuffer bufferOf(JobStore store, Slice slice) {
    return new ResultBuffer(
        slice,
        (item, content) -> {
          Digest digest = Digest.sha256(content);
          replicator.replicate(
              store.site(),
              "the answer to item " + item,
              () -> files.keep(slice.job(), digest, content),
              peer -> peers.keepAnswer(peer, slice.job(), digest, content));
          return digest;
        });
  }

  Reader readerOf(JobStore store, Job job) {
    return new Reader(store, job.id());
  }

  /** Reads the answers of one job, and keeps the last pack. Not thread-safe. */
  final class Reader implements JobVectors.Answers {
    private final JobStore store;
    private final JobId job;
    private final Map<Integer, byte[]> packed = new HashMap<>();
    private byte[] packDigest = {};

    private Reader(JobStore store, JobId job) {
      this.store = store;
      this.job = job;
    }

    /** Returns whether the result lies in a pack that is not read yet. */
    boolean needsFile(ItemResult result) {
      return result.kind() == ItemResult.Kind.PACKED && !Arrays.equals(packDigest, result.value());
    }

    @Override
    public Optional<byte[]> of(ItemResult result) throws IOException {
      if (needsFile(result)) {
        Optional<byte[]> pack = find(store.site(), job, Digest.of(result.value()));
        packed.clear();
        pack.map(SliceResults::decode)
            .orElse(List.of())
            .forEach(each -> packed.put(each.item(), each.value()));
        packDigest = result.value();
      }
      return switch (result.kind()) {
        case ANSWER, ERROR -> Optional.of(result.value());
        case STORED -> find(store.site(), job, Digest.of(result.value()));
        case PACKED -> Optional.ofNullable(packed.get(result.item()));
      };
    }
  }

  /**
   * Reads a large response from this node or a peer.
   *
   * @throws IOException if it was not found and some peer could not be asked
   */
  private Optional<byte[]> find(Site site, JobId job, Digest digest) throws IOException {
    Optional<byte[]> answer = files.find(job, digest);
    Optional<IOException> last = Optional.empty();
    for (String peer : others(site)) {
      if (answer.isPresent()) {
        return answer;
      }
      try {
        answer = peers.answer(peer, job, digest);
      } catch (IOException e) {
        last = Optional.of(e);
      }
    }
    if (answer.isEmpty() && last.isPresent()) {
      throw last.get();
    }
    return answer;
  }

  /**
   * Fetches the jobs' large responses that this node lacks.
   *
   * @return whether all were fetched
   */
  boolean fetch(Site site, Collection<JobId> jobs) {
    boolean all = true;
    for (String peer : others(site)) {
      try {
        all &= fetch(peer, jobs);
      } catch (IOException e) {
        log.debug("jobs: large answers are fetched later: {}", e.getMessage());
        all = false;
      }
    }
    return all;
  }

  private record Missing(JobId job, Digest digest) {}

  private boolean fetch(String peer, Collection<JobId> jobs) throws IOException {
    List<Missing> missing = new ArrayList<>();
    peers.answers(
        peer,
        jobs,
        (job, digest) -> {
          if (missing.size() < MAX_FETCHED && !files.has(job, digest)) {
            missing.add(new Missing(job, digest));
          }
        });
    for (Missing each : missing) {
      Optional<byte[]> answer = peers.answer(peer, each.job(), each.digest());
      if (answer.isPresent()) {
        files.keep(each.job(), each.digest(), answer.get());
      }
    }
    return missing.size() < MAX_FETCHED;
  }

  /** Returns the peers that are live according to the store or the mesh. */
  private SortedSet<String> others(Site site) {
    SortedSet<String> others = new TreeSet<>(site.present());
    others.addAll(peers.reached());
    others.remove(self);
    return others;
  }
}
