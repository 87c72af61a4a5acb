// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.disk;

import io.rhizome.gossip.NodeId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Persists this node's last vote: format name, term and candidate. Blocks on disk. Thread-safe. */
public final class VoteFile {
  private static final Logger log = LoggerFactory.getLogger(VoteFile.class);
  private static final String FORMAT = "vote-1 ";

  private final Path file;
  private final VoterFailure failure;
  private long term;
  private Optional<NodeId> candidate = Optional.empty();

  public VoteFile(Path file, VoterFailure failure) throws IOException {
    this.file = file;
    this.failure = failure;
    if (Files.exists(file)) {
      String text = Files.readString(file, StandardCharsets.ISO_8859_1).strip();
      String[] vote =
          (text.startsWith(FORMAT) ? text.substring(FORMAT.length()) : "").split(" ", 2);
      try {
        NodeId voted = NodeId.parse(vote[1]);
        term = Long.parseLong(vote[0]);
        candidate = Optional.of(voted);
      } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException e) {
        log.warn("{} is damaged, so this node does not vote before the next term", file);
      }
    }
  }

  /**
   * Gives up the vote of the term in which the voter starts, unless the file names its candidate.
   * The term is stored before any vote, so a lost file cannot lead to a second one.
   */
  public synchronized void resumeIn(long storedTerm) {
    if (storedTerm > term) {
      term = storedTerm;
      candidate = Optional.empty();
    }
  }

  /** Returns whether this vote is allowed. If so, it is on disk on return. */
  public synchronized boolean claim(long inTerm, NodeId forCandidate) {
    failure.check();
    if (inTerm <= term) {
      return inTerm == term && candidate.equals(Optional.of(forCandidate));
    }
    try {
      ForcedFile.replace(
          file, (FORMAT + inTerm + " " + forCandidate).getBytes(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      failure.fail(new IOException("cannot write " + file + ": " + e, e));
      failure.check();
    }
    term = inTerm;
    candidate = Optional.of(forCandidate);
    return true;
  }
}
