// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.atomix.protocols.raft.partition.impl.RaftNamespaces;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.utils.serializer.Serializer;
import io.rhizome.node.policy.Patience;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads files and messages of the first release (commit b2f5de6). */
@Timeout(3 * Patience.LIMIT_SECONDS)
class ReleasedFormatsTest {
  private static final Serializer MESSAGES = Serializer.using(RaftNamespaces.RAFT_PROTOCOL);

  @TempDir private Path directory;

  private static InputStream resource(String name) {
    return Objects.requireNonNull(
        ReleasedFormatsTest.class.getResourceAsStream("/released-b2f5de6/" + name));
  }

  /** The log of a lone voter, and the policy that it came to. */
  private static PolicyImage unpack(String stored, Path log) throws IOException {
    Files.createDirectories(log);
    byte[] image = new byte[0];
    try (ZipInputStream zip = new ZipInputStream(resource(stored))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.getName().equals("image")) {
          image = zip.readAllBytes();
        } else {
          Files.write(log.resolve(Path.of(entry.getName()).getFileName()), zip.readAllBytes());
        }
      }
    }
    return PolicyCodec.image(image);
  }

  /**
   * The first log has 1,039 proposals, of which 1,030 were committed: the others were repeated, in
   * conflict, made too long ago or at a version yet to come. All are decided as they were.
   */
  @ParameterizedTest
  @ValueSource(strings = {"policy.zip", "policy-with-snapshot.zip"})
  void aStoredLogReplaysToTheSamePolicy(String stored) throws Exception {
    try (Voters voters = new Voters(directory, (policy, proposal) -> {})) {
      PolicyImage expected = unpack(stored, voters.directory(Voters.node(1)));

      voters.grow(1);
      assertThat(voters.store(Voters.node(1)).image()).isEqualTo(expected);

      assertThat(voters.write(Voters.node(1), "after"))
          .isEqualTo(expected.snapshot().version() + 1);
      PolicyImage after = voters.store(Voters.node(1)).image();
      voters.stop(Voters.node(1));
      voters.grow(1);
      assertThat(voters.store(Voters.node(1)).image()).isEqualTo(after);
    }
  }

  /** Kryo numbers types in the order in which Atomix registers them. */
  @Test
  void messagesBetweenVotersHaveTheSameBytes() throws IOException {
    List<String> lines =
        new String(resource("raft-messages.txt").readAllBytes(), StandardCharsets.US_ASCII)
            .lines()
            .toList();

    assertThat(lines).hasSize(21);
    for (String line : lines) {
      String[] parts = line.split(" ", 2);
      Object message = MESSAGES.decode(HexFormat.of().parseHex(parts[1]));
      assertThat(message.getClass().getSimpleName()).isEqualTo(parts[0]);
      assertThat(HexFormat.of().formatHex(MESSAGES.encode(message))).isEqualTo(parts[1]);
      if (message instanceof AppendRequest append) {
        assertThat(append.entries())
            .extracting(RaftLogEntry::getClass)
            .extracting(Class::getSimpleName)
            .containsExactly(
                "InitializeEntry",
                "ConfigurationEntry",
                "OpenSessionEntry",
                "CommandEntry",
                "KeepAliveEntry",
                "CloseSessionEntry");
      }
    }
  }
}
