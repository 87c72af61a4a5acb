// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.migration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertDelivery;
import io.rhizome.mesh.v1.AlertState;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.daemon.migration.FailingDisk.Fault;
import io.rhizome.node.daemon.upgrade.DataStamp;
import io.rhizome.node.observability.alerts.rules.DeliveryLog;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.node.policy.raft.disk.VoteFile;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import io.rhizome.store.state.Seal;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class MigrationsTest {
  private static final NodeId SELF = NodeId.ofPublicKey(new byte[1]);
  private static final NodeId PEER = NodeId.ofPublicKey(new byte[2]);
  private static final EpochStatement EPOCH =
      new EpochStatement("mesh", 3, SELF, PEER, Bytes.of(new byte[] {1}));
  private static final StateFormat<String> TEXT = StateFormat.derived(StateFormat.Codec.TEXT);
  private static final String SECRET = "HF_TOKEN";

  @TempDir Path directories;

  /** Writes a directory that a later release has used first, and that has every old format. */
  private Path writeOldDirectory() throws IOException {
    Path data = Files.createTempDirectory(directories, "node");
    StateDirectory later = StateDirectory.open(data);
    NodeFiles.starts(later).write(5L);
    later.file("members", TEXT).write("stale");
    later.file("deleted", TEXT).write("stale");

    write(data, "identity/epoch", "6\n");
    write(data, "members", "present");
    Files.delete(data.resolve("deleted"));
    write(data, "policy/raft/votes", "4 " + PEER);
    Files.write(data.resolve("policy/epoch"), PolicyCodec.encode(EPOCH));
    write(data, "policy/recovering", "image");
    AlertState.Builder alerts = AlertState.newBuilder();
    alerts.addDeliveriesBuilder().setReceiver("firing");
    alerts.addDeliveriesBuilder().setReceiver("resolved").setResolved(true);
    alerts
        .addDeliveriesBuilder()
        .setReceiver("peer's")
        .setSender(ByteString.copyFrom(PEER.bytes()));
    write(data, "alerts/state", alerts.build().toByteString().toString(ISO_8859_1));
    for (String store : new String[] {"jobs/ignite-aside-1", "jobs/ignite-damaged-2"}) {
      write(data, store + "/wal/0.wal", SECRET);
      write(data, store + "/db/a/metastorage/part-0.bin", SECRET);
      write(data, store + "/db/a/metastorage/part-1.bin", SECRET + " java.home");
      write(data, store + "/db/a/cache-results/part-0.bin", "results");
    }
    return data;
  }

  private static void write(Path data, String name, String text) throws IOException {
    Path file = data.resolve(name);
    Files.createDirectories(file.resolveSibling(""));
    Files.writeString(file, text, ISO_8859_1);
  }

  private static StateDirectory migrate(Path data) throws IOException {
    StateDirectory state = StateDirectory.open(data);
    Migrations.run(state, Seal.PLAIN);
    return state;
  }

  /** Checks what a node reads after its start, whether from the disk or from memory. */
  private static void assertHasAllState(StateDirectory state) {
    assertThat(NodeFiles.starts(state).read()).contains(6L);
    assertThat(state.file("members", TEXT).read()).contains("present");
    assertThat(state.file("deleted", TEXT).read()).isEmpty();
    StateDirectory policy = state.in("policy");
    assertThat(PolicyCopyFile.epochIn(policy).load().map(PolicyCodec::storedEpoch)).contains(EPOCH);
    assertThat(policy.file("recovering-3", TEXT).read()).contains("image");
    StateFile<AlertState> alerts =
        state
            .in("alerts")
            .file("state", StateFormat.fetched(NodeFiles.codecOf(AlertState.parser())));
    assertThat(new DeliveryLog(SELF, alerts.read().orElseThrow()).toSave().getOwedList())
        .extracting(AlertDelivery::getReceiver)
        .containsExactly("firing");
  }

  private static void assertStartCompletesMigration(Path data) throws IOException {
    assertHasAllState(migrate(data));

    VoteFile votes = new VoteFile(data.resolve("policy/raft/votes"), new VoterFailure());
    assertThat(votes.claim(4, SELF)).isFalse();
    assertThat(votes.claim(4, PEER)).isTrue();
    assertThat(data.resolve("policy/recovering")).doesNotExist();
    assertThat(data.resolve("jobs/ignite-damaged-2/db/a/cache-results/part-0.bin")).exists();
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        assertThat(file).content(ISO_8859_1).doesNotContain(SECRET);
        assertThat(file.toString()).doesNotEndWith(".unread");
      }
    }
  }

  @Test
  void aSecondStartChangesNothing() throws IOException {
    Path data = writeOldDirectory();
    assertStartCompletesMigration(data);
    FailingDisk disk = new FailingDisk(Fault.CRASH, 0);

    assertHasAllState(migrate(disk.show(data)));

    assertThat(disk.hasFailed()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void losesNothingIfItIsStoppedAtAnyChange(Fault fault) throws IOException {
    int changes = 0;
    int refusals = 0;
    FailingDisk disk;
    do {
      Path data = writeOldDirectory();
      disk = new FailingDisk(fault, changes++);
      try {
        StateDirectory state = migrate(disk.show(data));
        if (fault != Fault.CRASH) {
          assertHasAllState(state);
        }
      } catch (FailingDisk.Crash e) {
        assertThat(fault).isEqualTo(Fault.CRASH);
      } catch (IOException e) {
        assertThat(e).hasMessageEndingWith("make the disk writable, and start the node again");
        refusals++;
      }
      assertStartCompletesMigration(data);
    } while (disk.hasFailed());

    assertThat(changes).isGreaterThan(30);
    assertThat(refusals)
        .as("one for each stale copy that a read-only disk keeps")
        .isEqualTo(fault == Fault.READ_ONLY ? 3 : 0);
  }

  @Test
  void dropsTheImageOfARecoveryThatWasNeverDeclared() throws IOException {
    Path data = writeOldDirectory();
    Files.delete(data.resolve("policy/epoch"));

    assertThat(migrate(data).in("policy").names()).containsExactly("raft");
  }

  @Test
  void keepsTheImageThatALaterReleaseHasNumbered() throws IOException {
    Path data = writeOldDirectory();
    write(data, "policy/recovering-3", "later image");

    assertThat(migrate(data).in("policy").file("recovering-3", TEXT).read())
        .contains("later image");
  }

  @ParameterizedTest
  @EnumSource
  void theNextStartCompletesAStampThatWasStoppedAtAnyChange(Fault fault) throws IOException {
    int changes = 0;
    FailingDisk disk;
    do {
      Path data = Files.createTempDirectory(directories, "node");
      new DataStamp(StateDirectory.open(data)).raise("0.6.0");
      disk = new FailingDisk(fault, changes++);
      try {
        new DataStamp(StateDirectory.open(disk.show(data))).raise("0.7.0");
      } catch (FailingDisk.Crash e) {
        assertThat(fault).isEqualTo(Fault.CRASH);
      }
      assertThat(data.resolve("oldest-reader")).content().isIn("0.6.0\n", "0.7.0\n");

      new DataStamp(StateDirectory.open(data)).raise("0.7.0");
      assertThat(data.resolve("oldest-reader")).content().isEqualTo("0.7.0\n");
    } while (disk.hasFailed());

    assertThat(changes).isGreaterThan(4);
  }

  @Test
  void aDamagedDigitInTheStampShutsOutNoNode() throws IOException {
    DataStamp.shutOutLastRelease(directories);
    write(directories, "oldest-reader", "4.7.0\n");

    DataStamp.inspect(directories).requireReadableBy("0.7.0");
    new DataStamp(StateDirectory.open(directories)).raise("0.7.0");

    assertThat(directories.resolve("oldest-reader")).content().isEqualTo("0.7.0\n");
  }
}
