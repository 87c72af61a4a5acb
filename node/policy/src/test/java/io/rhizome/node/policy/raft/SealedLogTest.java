// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SealedLogTest {
  private static final NodeId FIRST = Voters.node(1);
  private static final String SECRET = "a-secret-in-policy";

  /** Forty bodies of this size fill more than a segment, which makes Atomix take a snapshot. */
  private static final String BODY = "{\"a\":\"" + SECRET + "x".repeat(30_000) + "\"}";

  @TempDir Path dir;

  /** Changes the bits and adds bytes, as a real cipher does. */
  private record Mask(int bits) implements LogCipher {
    @Override
    public byte[] encrypt(byte[] plain) {
      return mask(plain, plain.length + 45);
    }

    @Override
    public byte[] decrypt(byte[] stored) {
      return mask(stored, stored.length - 45);
    }

    private byte[] mask(byte[] in, int length) {
      byte[] out = new byte[length];
      for (int i = 0; i < Math.min(length, in.length); i++) {
        out[i] = (byte) (in[i] ^ bits);
      }
      return out;
    }
  }

  private record KeyChange(LogCipher from, LogCipher to) implements LogCipher {
    @Override
    public byte[] encrypt(byte[] plain) {
      return to.encrypt(plain);
    }

    @Override
    public byte[] decrypt(byte[] stored) {
      return from.decrypt(stored);
    }
  }

  @Test
  void sealsALogWithItsSnapshotChangesItsKeyAndReplicatesItToAVoterWithAnotherKey()
      throws Exception {
    try (Voters voters = new Voters(dir, (proposal, policy) -> {})) {
      voters.grow(1);
      Path log = voters.directory(FIRST);
      fill(voters);
      await()
          .atMost(Voters.SOON.multipliedBy(4))
          .until(() -> !Files.exists(log.resolve("policy-1.log")));
      long version = fill(voters);
      voters.stop(FIRST);
      assertThat(filesWithSecret())
          .anyMatch(file -> file.toString().endsWith(".snapshot"))
          .anyMatch(file -> file.toString().endsWith(".log"));

      SealedLog.seal(log, new Mask(1));
      SealedLog.seal(log, new Mask(1));
      SealedLog.reseal(log, new KeyChange(new Mask(1), new Mask(3)));
      voters.ciphers.put(FIRST, new Mask(3));
      voters.start(FIRST, new TreeSet<>());
      assertThat(voters.write(voters.leader(), "after")).isEqualTo(version + 1);

      NodeId second = Voters.node(2);
      voters.ciphers.put(second, new Mask(2));
      voters
          .start(second, new TreeSet<>(List.of(FIRST)))
          .ready()
          .toCompletableFuture()
          .get(60, TimeUnit.SECONDS);
      await().atMost(Voters.SOON).until(() -> voters.store(second).snapshot().version() > version);
      voters.stop(second);
      assertThat(voters.directory(second).resolve("snapshot.sealed")).exists();
      voters.start(second, new TreeSet<>(List.of(FIRST)));
      await()
          .atMost(Voters.SOON)
          .until(() -> voters.store(second).snapshot().equals(voters.store(FIRST).snapshot()));
    }
    assertThat(filesWithSecret()).isEmpty();
  }

  private static long fill(Voters voters) throws Exception {
    AtomixPolicyStore store = voters.store(FIRST);
    long version = 0;
    for (int i = 0; i < 40; i++) {
      version =
          store
              .propose(voters.put("m" + i % 4, BODY, Change.ANY, store.snapshot().version()))
              .toCompletableFuture()
              .get(40, TimeUnit.SECONDS);
    }
    return version;
  }

  private List<Path> filesWithSecret() throws IOException {
    try (Stream<Path> all = Files.walk(dir)) {
      return all.filter(Files::isRegularFile)
          .filter(file -> contentOf(file.toFile(), StandardCharsets.ISO_8859_1).contains(SECRET))
          .toList();
    }
  }
}
