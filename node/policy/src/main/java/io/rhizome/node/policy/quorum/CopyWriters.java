// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Orders the writers of the policy copy. A store that was replaced still saves once more, on its
 * own thread, and must not overwrite what its successor wrote. Thread-safe.
 */
final class CopyWriters {
  private final ImageFile file;
  private long newest;

  /** True if the file may have a voter's state, to which a follower cannot append. */
  private boolean writtenByVoter;

  /** The version below which a voter's saves are dropped. */
  private long leastOfVoter = Long.MAX_VALUE;

  CopyWriters(ImageFile file) {
    this.file = file;
  }

  /** Returns the file for a new writer. All earlier writers' saves are dropped from then on. */
  synchronized ImageFile next() {
    long turn = ++newest;
    leastOfVoter = Long.MAX_VALUE;
    return new ImageFile() {
      @Override
      public Optional<byte[]> load() throws IOException {
        return file.load();
      }

      @Override
      public void save(byte[] encoded) throws IOException {
        saveInTurn(turn, encoded);
      }

      @Override
      public boolean append(byte[] more) throws IOException {
        return appendInTurn(turn, more);
      }
    };
  }

  /** Lets a voter save, until the {@link #next} writer. */
  synchronized void allowVoter() {
    leastOfVoter = 0;
  }

  /**
   * Saves a voter's state, unless it has saved a later one.
   *
   * @param active true if the voter has replaced the follower, whose saves are then dropped
   */
  synchronized void saveOfVoter(List<NodeId> voters, PolicyImage image, boolean active)
      throws IOException {
    long version = image.snapshot().version();
    if (version >= leastOfVoter) {
      newest += active ? 1 : 0;
      writtenByVoter = true;
      FollowerPolicyStore.saveCopy(file, voters, image);
      leastOfVoter = version;
    }
  }

  private synchronized void saveInTurn(long turn, byte[] encoded) throws IOException {
    if (turn == newest) {
      file.save(encoded);
      writtenByVoter = false;
    }
  }

  private synchronized boolean appendInTurn(long turn, byte[] more) throws IOException {
    return turn == newest && !writtenByVoter && file.append(more);
  }
}
