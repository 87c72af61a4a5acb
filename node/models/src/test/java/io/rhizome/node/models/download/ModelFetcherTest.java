// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import static io.rhizome.node.Patience.await;
import static io.rhizome.node.models.Fakes.bytes;
import static io.rhizome.node.models.Fakes.done;
import static io.rhizome.node.models.Fakes.failure;
import static io.rhizome.node.models.Fakes.node;
import static io.rhizome.node.models.Fakes.signed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.models.Fakes;
import io.rhizome.node.models.ModelExports;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.LoadProgress.Stage;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.swarm.Holdings;
import io.rhizome.store.swarm.Offer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests downloads from peers that fail or send wrong data. */
class ModelFetcherTest {
  @TempDir private Path directory;

  private final SignedManifest digits = signed("digits", 1, "weights", "labels");
  private final SignedManifest second = signed("digits", 2, "better");
  private final Fakes.Membership membership = new Fakes.Membership();
  private final Fakes.Source source = new Fakes.Source();
  private final Fakes.Engine engine = new Fakes.Engine();
  private final List<LoadProgress> progress = Collections.synchronizedList(new ArrayList<>());
  private NodeRuntime runtime = NodeRuntime.system();
  private Models models;

  @BeforeEach
  void openModels() throws IOException {
    models = open(ModelsConfig.DEFAULT, source);
  }

  @AfterEach
  void closeModels() {
    models.close();
  }

  @Test
  void getsAFileFromAllHoldersAtOnce() throws Exception {
    // On the system's clock, a pause of the machine would make chunks overdue, and repeat them.
    AtomicLong nanos = new AtomicLong();
    runtime =
        new NodeRuntime(
            () -> nanos.addAndGet(100_000), InstantSource.system(), ThreadLocalRandom::current);
    models.close();
    openModels();
    String weights = "weights ".repeat(200);
    SignedManifest large = signed("large", 1, weights);
    for (int i = 1; i <= 3; i++) {
      membership.holder(i, large);
      source.holder(i, large, weights);
    }

    done(models.load("large", 0, progress::add));

    assertThat(engine.calls).containsExactly("load large 1 " + weights);
    assertThat(source.asked)
        .anyMatch(ask -> ask.startsWith("chunk") && ask.endsWith("from 1"))
        .anyMatch(ask -> ask.startsWith("chunk") && ask.endsWith("from 2"))
        .anyMatch(ask -> ask.startsWith("chunk") && ask.endsWith("from 3"))
        .doesNotHaveDuplicates();
    assertThat(progress).extracting(LoadProgress::peers).anyMatch(peers -> peers > 1);
  }

  @Test
  void flippedBytesNeverReachTheExecutorAndComeFromAnotherHolder() throws Exception {
    membership.holder(1, digits).holder(2, digits);
    source.holder(1, digits, "weights", "labels").flipping(1);
    source.holder(2, digits, "weights", "labels");

    done(models.load("digits", 1, progress::add));

    assertThat(engine.calls).containsExactly("load digits 1 weights labels");
    assertThat(source.asked)
        .contains("chunk at 0 from 2", "chunk at 3 from 2", "chunk at 6 from 2");
  }

  @Test
  void asksTheSenderOfWrongBytesToVerifyItsCopy() {
    membership.holder(1, second);
    source.holder(1, second, "better").flipping(1);

    assertThat(failure(models.load("digits", 2, progress::add)))
        .hasMessageContaining("sent wrong bytes");

    // Both chunks are wrong, and either may be checked first.
    assertThat(List.of("chunk at 0 from 1", "chunk at 3 from 1"))
        .anySatisfy(
            chunk -> assertThat(source.asked).containsSubsequence(chunk, "verified " + chunk));
  }

  @Test
  void replacesAWrongIndexAndExcludesItsPeer() throws Exception {
    membership.holder(1, digits).holder(2, digits).holder(3, digits);
    source.holder(1, digits, "labels").file(1, Digest.sha256(bytes("weights")), "WEIGHTS");
    source.file(2, Digest.sha256(bytes("weights")), "weights and more");
    source.holder(3, digits, "weights", "labels");

    done(models.load("digits", 1, progress::add));

    assertThat(engine.calls).containsExactly("load digits 1 weights labels");
    assertThat(source.asked)
        .containsSubsequence(
            "index of file0 from 1", "index of file0 from 2", "index of file0 from 3");
  }

  @Test
  void aRestartedNodeFetchesOnlyWhatHadNotArrived() throws Exception {
    String weights = "a fairly long file";
    SignedManifest large = signed("large", 1, weights);
    CompletableFuture<ReadyModel> cut = loadUntilByte(9, large, weights);
    models.close();
    assertThat(failure(cut)).hasMessageContaining("stopping");
    source.silent((peer, chunk) -> false).asked.clear();
    progress.clear();

    models = open(ModelsConfig.DEFAULT, source);
    done(models.load("large", 1, progress::add));

    assertThat(engine.calls).containsExactly("load large 1 " + weights);
    assertThat(source.asked)
        .filteredOn(ask -> ask.startsWith("chunk"))
        .containsExactlyInAnyOrder("chunk at 9 from 1", "chunk at 12 from 1", "chunk at 15 from 1");
    assertThat(progress).contains(new LoadProgress(Stage.FETCHING, 18, 18, 9, 0, large.id(), 1));
    assertThat(directory.resolve("incoming")).isEmptyDirectory();
  }

  @Test
  void failsAndNamesTheHolderIfAllHoldersSendWrongBytes() {
    membership.holder(1, digits);
    source.holder(1, digits).file(1, Digest.sha256(bytes("weights")), "WEIGHTS");

    ModelException failure = failure(models.load("digits", 1, progress::add));

    assertThat(failure.code()).isEqualTo(Code.UNAVAILABLE);
    assertThat(failure).hasMessageContaining(node(1).shortName()).hasMessageContaining("digest");
    assertThat(engine.calls).isEmpty();
    assertThat(models.resident()).isEmpty();
    assertThat(directory.resolve("blobs")).isEmptyDirectory();
  }

  @Test
  void switchesFromAStalledHolderToTheNext() throws Exception {
    membership.holder(1, second).holder(2, second);
    source.holder(1, second).holder(2, second, "better");
    source.silent((peer, chunk) -> peer.equals(node(1)));
    models.close();
    Duration limit = Duration.ofSeconds(30);
    Duration stall = Duration.ofSeconds(10);
    models = open(new ModelsConfig(8, 100, 8, limit, stall, limit, 0, DeviceChoice.AUTO), source);

    done(models.load("digits", 0, progress::add));

    assertThat(engine.calls).containsExactly("load digits 2 better");
    assertThat(directory.resolve("incoming")).isEmptyDirectory();
  }

  @Test
  void aDownloadDelaysNoOtherLoadOrUnload() throws Exception {
    CompletableFuture<ReadyModel> stuck = loadUntilByte(3, digits, "weights", "labels");
    membership.holder(2, second);
    source.holder(2, second, "better");

    done(models.load("digits", 2, step -> {}));

    assertThat(done(models.unload("digits", 2))).isEqualTo(1);
    assertThat(done(models.collectGarbage(false))).as("the running download's files").isEmpty();
    assertThat(stuck).isNotDone();
  }

  @Test
  void reportsTheDownloadOfAVersionWhileItRuns() throws Exception {
    CompletableFuture<ReadyModel> stuck = loadUntilByte(3, digits, "weights", "labels");

    LoadProgress progress = models.runningFetch("digits", 1).orElseThrow().progress();

    assertThat(progress.bytesDone()).isPositive().isLessThan(progress.bytesTotal());
    assertThat(models.runningFetch("digits", 2)).isEmpty();
    assertThat(stuck).isNotDone();
  }

  @Test
  void anUnloadStopsTheDownloadAndKeepsItsProgress() throws Exception {
    CompletableFuture<ReadyModel> stuck = loadUntilByte(3, digits, "weights", "labels");

    assertThat(done(models.unload("digits", 1))).isEqualTo(1);

    assertThat(failure(stuck)).hasMessageContaining("the model was unloaded");
    source.silent((peer, chunk) -> false).asked.clear();
    done(models.load("digits", 1, step -> {}));
    assertThat(source.asked).filteredOn("chunk at 0 from 1"::equals).as("of 'labels'").hasSize(1);
  }

  @Test
  void twoLoadsOfOneModelFetchItOnce() throws Exception {
    membership.holder(1, second);
    source.holder(1, second, "better");

    CompletableFuture<ReadyModel> first = models.load("digits", 2, step -> {});
    done(models.load("digits", 2, step -> {}));
    done(first);

    assertThat(source.asked).filteredOn(ask -> ask.startsWith("chunk")).hasSize(2);
    assertThat(engine.calls).containsExactly("load digits 2 better");
  }

  @Test
  void servesTheVerifiedChunksOfAFileThatItStillFetches() throws Exception {
    var _ = loadUntilByte(3, digits, "weights", "labels");
    Digest file = Digest.sha256(bytes("weights"));
    List<Chunk> chunks = models.exports().index(node(1), file).chunks();

    Offer offer = models.exports().exchange(node(1), file, Holdings.NONE, false);

    assertThat(offer.kind()).isEqualTo(Offer.Kind.FETCHING);
    assertThat(offer.holdings().have().stream()).containsExactly(0);
    assertThat(models.exports().range(node(1), new ChunkRange(file, chunks.get(0), 0, 1, 2, false)))
        .isEqualTo(ByteBuffer.wrap(bytes("ei")));
    assertThatExceptionOfType(NoSuchFileException.class)
        .isThrownBy(() ->
            models.exports().range(node(1), new ChunkRange(file, chunks.get(1), 1, 1, 2, false)));
  }

  /** Threat model: an enrolled node cannot "download a model that a Route keeps from its site". */
  @Test
  void givesNoPartOfAModelToANodeThatPolicyKeepsItFrom() throws Exception {
    membership.holder(1, second).holder(2);
    source.holder(1, second, "better");
    done(models.load("digits", 2, step -> {}));
    models.setTransferRules((peer, model) ->
        Optional.of("it is abroad").filter(why -> peer == null || peer.id().equals(node(2))));
    ModelExports exports = models.exports();
    Digest file = Digest.sha256(bytes("better"));
    ChunkIndex index = exports.index(node(1), file);
    ChunkRange range = ChunkRange.whole(file, index.chunks().get(0));

    assertThat(exports.locate(node(1), index)).hasSize(1);
    assertThat(exports.locate(node(2), index)).isEmpty();
    for (ThrowingCallable call :
        List.<ThrowingCallable>of(
            () -> exports.index(node(2), file),
            () -> exports.range(node(2), range),
            () -> exports.exchange(node(2), file, Holdings.NONE, true))) {
      assertThatExceptionOfType(ModelException.class)
          .isThrownBy(call)
          .withMessageContaining("policy keeps 'digits' from node " + node(2).shortName())
          .returns(Code.FORBIDDEN, ModelException::code);
    }
  }

  @Test
  void hidesAChunkOfAWithheldModelThatAWrongIndexPutsIntoAnotherFile() throws Exception {
    SignedManifest secret = signed("secret", 1, "key");
    membership.holder(1, secret).holder(2).holder(3);
    source.holder(1, secret, "key");
    done(models.load("secret", 1, step -> {}));
    Digest key = Digest.sha256(bytes("key"));
    Chunk chunk = new Chunk(0, 3, key);
    models.setTransferRules((peer, model) ->
        Optional.of("it is abroad")
            .filter(why -> model.equals("secret") && (peer == null || peer.id().equals(node(2)))));
    Digest file = Digest.sha256(bytes("public"));
    source.file(1, file, "keylic");
    var _ = loadUntilByte(3, signed("open", 1, "public"));
    ModelExports exports = models.exports();
    await()
        .until(
            () -> exports.exchange(node(3), file, Holdings.NONE, false).holdings().have().get(0));

    assertThat(exports.range(node(3), ChunkRange.whole(file, chunk)))
        .isEqualTo(ByteBuffer.wrap(bytes("key")));
    assertThat(exports.exchange(node(2), file, Holdings.NONE, false).holdings().have().stream())
        .isEmpty();
    assertThatExceptionOfType(NoSuchFileException.class)
        .isThrownBy(() -> exports.range(node(2), ChunkRange.whole(file, chunk)));
  }

  @Test
  void asksTheSenderOfTheLastFileFirstForTheNextIndex() throws Exception {
    membership.holder(1, digits).holder(2, digits);
    source.holder(1, digits).holder(2, digits, "weights", "labels");

    done(models.load("digits", 1, step -> {}));

    assertThat(source.asked)
        .contains("index of file0 from 1", "index of file1 from 2")
        .doesNotContain("index of file1 from 1");
  }

  /** Begins a load from node 1, which sends only the chunks before an offset. */
  private CompletableFuture<ReadyModel> loadUntilByte(
      int end, SignedManifest model, String... contents) {
    membership.holder(1, model);
    source.holder(1, model, contents);
    source.silent((peer, chunk) -> peer.equals(node(1)) && chunk.offset() >= end);
    CompletableFuture<ReadyModel> load = models.load(model.manifest().name(), 1, progress::add);
    await().until(() -> List.copyOf(progress).stream().anyMatch(step -> step.bytesDone() == end));
    return load;
  }

  private Models open(ModelsConfig config, SwarmCalls from) throws IOException {
    return Models.open(
        StateDirectory.open(directory),
        config,
        new ModelPorts(
            engine,
            from,
            Fakes::trusted,
            membership::view,
            FarMembers.none(),
            held -> {},
            () -> false,
            runtime));
  }
}
