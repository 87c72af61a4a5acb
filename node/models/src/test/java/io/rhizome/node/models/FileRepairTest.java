// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import static io.rhizome.node.models.Fakes.bytes;
import static io.rhizome.node.models.Fakes.done;
import static io.rhizome.node.models.Fakes.failure;
import static io.rhizome.node.models.Fakes.signed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.models.FileVerification.State;
import io.rhizome.node.models.download.ChunkRange;
import io.rhizome.node.models.download.ModelPorts;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.store.BlobWriter;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.UnreferencedFile;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests corrupted files and full disks. */
class FileRepairTest {
  /** Every write to this file fails as on a full disk. */
  private static final Path FULL = Path.of("/dev/full");

  @TempDir private Path directory;

  private final SignedManifest digits = signed("digits", 1, "weights", "labels");
  private final Digest weights = Digest.sha256(bytes("weights"));
  private final Fakes.Membership membership = new Fakes.Membership();
  private final Fakes.Source source = new Fakes.Source();
  private final Fakes.Engine engine = new Fakes.Engine();
  private Models models;

  @BeforeEach
  void openModels() throws IOException {
    models =
        Models.open(
            StateDirectory.open(directory),
            ModelsConfig.DEFAULT,
            new ModelPorts(
                engine,
                source,
                Fakes::trusted,
                membership::view,
                FarMembers.none(),
                held -> {},
                () -> false,
                NodeRuntime.system()));
    membership.holder(1, digits);
    source.holder(1, digits, "weights", "labels");
  }

  @AfterEach
  void closeModels() {
    models.close();
  }

  @Test
  void verifiesEveryFileAndRepairsDamagedOnesFromPeers() throws Exception {
    done(models.load("digits", 0, progress -> {}));
    assertThat(done(models.verify("", 0)))
        .extracting(FileVerification::state)
        .containsExactly(State.SOUND, State.SOUND);
    Files.writeString(blob(), "wEights");

    assertThat(done(models.verify("digits", 1)))
        .extracting(FileVerification::state)
        .containsExactly(State.REPAIRED, State.SOUND);
    assertThat(blob()).hasContent("weights");
  }

  @Test
  void reportsAFileThatNoPeerCanRepair() throws Exception {
    done(models.load("digits", 0, progress -> {}));
    Files.writeString(blob(), "wEights");
    source.file(1, weights, "WEIGHTS");

    FileVerification damaged = done(models.verify("digits", 0)).get(0);

    assertThat(damaged.state()).isEqualTo(State.DAMAGED);
    assertThat(damaged.file().name()).isEqualTo("file0");
    assertThat(damaged.reason()).contains("no holder gave file 'file0'");
    assertThat(failure(models.verify("cats", 0)).code()).isEqualTo(Code.NOT_FOUND);
  }

  @Test
  void rebuildsTheWrongIndexOfASoundFile() throws Exception {
    done(models.load("digits", 0, progress -> {}));
    Chunk wrong = new Chunk(0, 7, Digest.sha256(bytes("WEIGHTS")));
    Path index = directory.resolve("indexes").resolve(weights.toString());
    Files.write(index, new ChunkIndex(List.of(wrong), List.of(weights)).encode());
    ModelExports exports = models.exports();

    Assertions.assertThatExceptionOfType(DamagedFileException.class)
        .isThrownBy(() -> exports.range(Fakes.node(1), ChunkRange.whole(weights, wrong)));

    await().until(() -> Files.notExists(index));
    assertThat(exports.index(Fakes.node(1), weights).chunks())
        .containsExactly(new Chunk(0, 7, weights));
    assertThat(blob()).hasContent("weights");
  }

  @Test
  void collectsGarbageButKeepsModels() throws Exception {
    done(models.load("digits", 0, progress -> {}));
    Files.writeString(blob(), "wEights");
    done(models.verify("", 0));
    UnreferencedFile rotten =
        new UnreferencedFile(
            Path.of("damaged", weights.toString()), 7, UnreferencedFile.Kind.DAMAGED);

    assertThat(done(models.collectGarbage(true))).containsExactly(rotten);
    assertThat(done(models.collectGarbage(false))).containsExactly(rotten);
    assertThat(done(models.collectGarbage(false))).isEmpty();
    assertThat(done(models.verify("", 0)))
        .extracting(FileVerification::state)
        .containsExactly(State.SOUND, State.SOUND);
  }

  @Test
  void aFullDiskFailsAFetchCleanlyAndALaterFetchSucceeds() throws Exception {
    assumeThat(FULL).exists();
    Path arriving = directory.resolve("incoming").resolve(weights.toString());
    Files.createSymbolicLink(arriving, FULL);

    ModelException failure = failure(models.load("digits", 0, progress -> {}));

    assertThat(failure.code()).isEqualTo(Code.STORAGE);
    assertThat(failure)
        .hasMessageContaining("cannot write")
        .hasMessageContaining("No space left on device");
    assertThat(models.resident()).isEmpty();
    assertThat(directory.resolve("incoming")).isEmptyDirectory();
    assertThat(directory.resolve("blobs")).isEmptyDirectory();

    done(models.load("digits", 0, progress -> {}));
    assertThat(engine.calls).containsExactly("load digits 1 weights labels");
  }

  @Test
  void aFullDiskFailsAPushCleanly() throws Exception {
    assumeThat(FULL).exists();
    Files.createSymbolicLink(directory.resolve("partial").resolve(weights + ".1"), FULL);
    BlobWriter writer = models.stage(digits, digits.manifest().files().get(0));

    Assertions.assertThatIOException()
        .isThrownBy(() -> writer.write(ByteBuffer.wrap(bytes("weights"))))
        .withMessageContaining("No space left on device");
    writer.abort();

    assertThat(directory.resolve("partial")).isEmptyDirectory();
    assertThat(done(models.collectGarbage(true))).isEqualTo(List.of());
  }

  private Path blob() {
    return directory.resolve("blobs").resolve(weights.toString());
  }
}
