// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import io.rhizome.store.Digest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes results of answers, and has large ones lie in the journals of the site: of a majority when
 * the result is made, of all in the end. Any thread.
 */
final class ResultWriter {
  private static final Logger log = LoggerFactory.getLogger(ResultWriter.class);

  /** Most that are fetched from a node at a time. */
  static final int MAX_FETCHED = 4_096;

  private final String self;
  private final AnswerFiles here;
  private final SitePeers peers;
  private final MajorityReplicator copies;

  ResultWriter(String self, AnswerFiles here, SitePeers peers, MajorityReplicator copies) {
    this.self = self;
    this.here = here;
    this.peers = peers;
    this.copies = copies;
  }

  /** The result of an item that was answered. */
  ItemResult kept(JobStore store, Job job, int item, byte[] answer)
      throws JobException, IOException {
    if (answer.length <= ItemResult.MAX_INLINE_BYTES) {
      return new ItemResult(item, ItemResult.Kind.ANSWER, answer);
    }
    Digest digest = Digest.sha256(answer);
    copies.spread(
        store.site(),
        "the answer to item " + item,
        () -> here.keep(job.id(), digest, answer),
        peer -> peers.keepAnswer(peer, job.id(), digest, answer));
    return new ItemResult(item, ItemResult.Kind.STORED, digest.bytes());
  }

  /**
   * A large answer, wherever it is kept.
   *
   * @throws IOException where it was not found, and a node that may have it could not be asked
   */
  Optional<byte[]> find(Site site, JobId job, Digest digest) throws IOException {
    Optional<byte[]> answer = here.find(job, digest);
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
   * Fetches the large answers of these jobs that others of the site keep and this node does not.
   *
   * @return whether that was all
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
          if (missing.size() < MAX_FETCHED && !here.has(job, digest)) {
            missing.add(new Missing(job, digest));
          }
        });
    for (Missing each : missing) {
      Optional<byte[]> answer = peers.answer(peer, each.job(), each.digest());
      if (answer.isPresent()) {
        here.keep(each.job(), each.digest(), answer.get());
      }
    }
    return missing.size() < MAX_FETCHED;
  }

  /** Those that take part, as the store or the mesh sees them. */
  private SortedSet<String> others(Site site) {
    SortedSet<String> others = new TreeSet<>(site.present());
    others.addAll(peers.reached());
    others.remove(self);
    return others;
  }
}
