// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.journal.AnswerFiles;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedSet;

/**
 * The port to the other nodes of the site, named as in {@link Site}. Calls block for up to seconds
 * per chunk, so they must not run on an event loop. Thread-safe.
 */
public interface SitePeers {
  /** Returns the reachable peers that have jobs enabled. Does not block. */
  SortedSet<String> reached();

  /** Returns the wall clocks that peers reported, in milliseconds. Does not block. */
  Collection<Long> clocks();

  /** Copies a job to a peer. Returns once it is forced to disk there. */
  void keep(String peer, JournalEntry entry, Journal from) throws IOException;

  /** Copies a job from a peer. Returns false if the peer does not have it. */
  boolean fetch(String peer, JobId id, Journal into) throws IOException, JobException;

  /** Copies a large response to a peer. Returns once it is forced to disk there. */
  void keepAnswer(String peer, JobId id, Digest digest, byte[] answer) throws IOException;

  /** Lists a peer's large responses for the given jobs. */
  void answers(String peer, Collection<JobId> jobs, AnswerFiles.DigestConsumer taker)
      throws IOException;

  /** Fetches a large response from a peer. */
  Optional<byte[]> answer(String peer, JobId id, Digest digest) throws IOException;
}
