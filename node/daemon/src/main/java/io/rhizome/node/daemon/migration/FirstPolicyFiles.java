// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.migration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.Housekeeping;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/** Converts the files that release 0.1 kept in the directory {@code policy}. */
final class FirstPolicyFiles {
  private static final String POLICY = "policy";
  private static final String EPOCH = "epoch";
  private static final String RECOVERING = "recovering";
  private static final Pattern TERM_AND_CANDIDATE = Pattern.compile("[0-9]+ [a-z2-7]+\\s*");

  private static final StateFormat<byte[]> BYTES =
      StateFormat.derived(new StateFormat.Codec<>(content -> content, content -> content));

  private FirstPolicyFiles() {}

  /**
   * Puts the name of its format before the voter's last vote. If the disk does not take that, the
   * voter casts no vote before the next term, as after damage.
   */
  static void addFormatToVote(StateDirectory state) throws IOException {
    Path file = state.path().resolve("policy/raft/votes");
    Housekeeping.attempt(() -> {
      String vote = Files.exists(file) ? Files.readString(file, ISO_8859_1) : "";
      if (TERM_AND_CANDIDATE.matcher(vote).matches()) {
        DurableFiles.replace(file, ("vote-1 " + vote).getBytes(ISO_8859_1));
      }
    });
  }

  /** Puts the number of its format before the statement of the newest recovery. */
  static void addFormatToEpoch(StateDirectory found, StateDirectory state) {
    Optional<byte[]> stored = found.in(POLICY).file(EPOCH, BYTES).read();
    // The old statement begins with a length, whose first byte is zero.
    if (stored.isPresent() && stored.get().length > 0 && stored.get()[0] == 0) {
      try {
        byte[] converted = PolicyCodec.encodeStored(PolicyCodec.epoch(stored.get()));
        state.in(POLICY).file(EPOCH, BYTES).writeEventually(converted);
      } catch (IllegalArgumentException e) {
        // The file is damaged, which its reader reports.
      }
    }
  }

  /** Names the first image of an unfinished recovery after its epoch. */
  static void numberRecoveryImage(StateDirectory found, StateDirectory state) throws IOException {
    Optional<byte[]> image = found.in(POLICY).file(RECOVERING, BYTES.secret()).read();
    if (image.isEmpty()) {
      return;
    }
    StateDirectory policy = state.in(POLICY);
    // Without an epoch, the recovery was never declared, and its image has no use.
    Optional<EpochStatement> epoch =
        PolicyCopyFile.epochIn(policy).load().map(PolicyCodec::storedEpoch);
    if (epoch.isPresent()) {
      StateFile<byte[]> numbered =
          policy.file(RECOVERING + "-" + epoch.get().number(), BYTES.secret());
      numbered.writeEventually(numbered.read().orElse(image.get()));
    }
    if (state.failure().isEmpty()) {
      Housekeeping.attempt(policy.file(RECOVERING, BYTES)::delete);
    }
  }
}
