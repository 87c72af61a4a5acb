// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.node.policy.raft.disk.LogForce;
import io.rhizome.node.policy.raft.disk.LogSpace;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import java.io.IOException;
import java.nio.file.Path;

/** Counts how often the log was forced, or refuses to. */
final class CountedForce extends LogForce {
  int forced;
  boolean broken;

  CountedForce() {
    this(new VoterFailure());
  }

  CountedForce(VoterFailure failure) {
    super(
        new LogSpace(Path.of(System.getProperty("java.io.tmpdir")), LogSpace.Reserve.NONE),
        failure);
  }

  @Override
  protected void force() throws IOException {
    if (broken) {
      throw new IOException("read-only file system");
    }
    forced++;
  }
}
