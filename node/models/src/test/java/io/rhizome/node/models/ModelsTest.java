// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import static io.rhizome.node.Patience.LIMIT;
import static io.rhizome.node.Patience.await;
import static io.rhizome.node.models.Fakes.bytes;
import static io.rhizome.node.models.Fakes.done;
import static io.rhizome.node.models.Fakes.failure;
import static io.rhizome.node.models.Fakes.signed;
import static io.rhizome.node.models.Fakes.signedByAStranger;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.models.download.ChunkRange;
import io.rhizome.node.models.download.ModelPorts;
import io.rhizome.node.models.download.SwarmCalls;
import io.rhizome.node.models.loading.RunningLoad;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.LoadProgress.Stage;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.store.BlobWriter;
import io.rhizome.store.Chunk;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ModelsTest {
  @TempDir private Path directory;

  private final SignedManifest digits = signed("digits", 1, "weights", "labels");
  private final SignedManifest second = signed("digits", 2, "better");
  private final Fakes.Membership membership = new Fakes.Membership();
  private final Fakes.Source source = new Fakes.Source();
  private final Fakes.Engine engine = new Fakes.Engine();
  private final List<List<Residency>> advertised = Collections.synchronizedList(new ArrayList<>());
  private final List<LoadProgress> progress = Collections.synchronizedList(new ArrayList<>());
  private Models models;
  private StateDirectory state;

  @BeforeEach
  void openModels() throws IOException {
    state = StateDirectory.open(directory);
    models = open(ModelsConfig.DEFAULT, source);
  }

  @AfterEach
  void closeModels() {
    models.close();
  }

  @Test
  void publishesALoadOnlyWhileItRuns() throws Exception {
    membership.holder(1, digits);
    source.holder(1, digits, "weights", "labels");
    List<RunningLoad> seen = new CopyOnWriteArrayList<>();

    done(models.load("digits", 0, step -> models.runningLoad().ifPresent(seen::add)));

    assertThat(seen.stream().map(load -> load.model() + " " + load.progress().stage()).distinct())
        .containsExactly("digits FETCHING", "digits VERIFYING", "digits LOADING");
    assertThat(models.runningLoad()).isEmpty();
  }

  @Test
  void loadsAModelFromAHolder() throws Exception {
    membership.holder(1, digits);
    source.holder(1, digits, "weights", "labels");

    ReadyModel loaded = done(models.load("digits", 0, progress::add));

    assertThat(loaded).isEqualTo(new ReadyModel(digits.id(), digits.manifest()));
    assertThat(engine.calls).containsExactly("load digits 1 weights labels");
    assertThat(models.ready("digits", 0)).contains(loaded);
    assertThat(models.ready("digits", 1)).contains(loaded);
    assertThat(advertised)
        .containsExactly(
            List.of(residency(digits, Residency.State.STORED)),
            List.of(residency(digits, Residency.State.READY)));
    assertThat(progress.stream().map(LoadProgress::stage).distinct())
        .containsExactly(Stage.FETCHING, Stage.VERIFYING, Stage.LOADING, Stage.READY);
    assertThat(progress)
        .contains(new LoadProgress(Stage.FETCHING, 7, 13, 7, 0, digits.id(), 1))
        .contains(new LoadProgress(Stage.READY, 13, 13, 0, 0, digits.id(), 1));
  }

  @Test
  void unloadsAndRemovesAModelWhileItsListCannotBeWritten() throws Exception {
    push(digits, "weights", "labels");
    push(second, "better");
    Path obstacle = Files.createDirectories(directory.resolve(".loaded.json.tmp/full"));

    assertThat(done(models.unload("digits", 0))).isEqualTo(2);
    assertThat(engine.calls).filteredOn(call -> call.startsWith("unload")).hasSize(2);
    assertThat(done(models.remove("digits", 1))).isEqualTo(1);
    assertThat(models.resident()).containsExactly(residency(second, Residency.State.STORED));

    Files.delete(obstacle);
    state.retry();
    restart();
    assertThat(done(models.start())).isZero();
  }

  @Test
  void placementUnloadsOnlyUnpinnedCopies() throws Exception {
    push(digits, "weights", "labels");
    done(models.place("digits", 1, true, progress::add));
    assertThat(done(models.release("digits", 1, true))).isFalse();

    done(models.pin("digits", 0, false));
    restart();
    done(models.start());
    assertThat(done(models.release("digits", 1, true))).isTrue();
    assertThat(models.resident()).isEmpty();
  }

  @Test
  void aCachedCopyIsServedFromDiskAndPinnedByALoad() throws Exception {
    membership.holder(1, digits);
    source.holder(1, digits, "weights", "labels");
    done(models.place("digits", 1, false, progress::add));
    assertThat(models.resident()).containsExactly(residency(digits, Residency.State.EVICTED));
    assertThat(models.isPinned(digits.id())).isFalse();

    done(models.load("digits", 1, progress::add));
    assertThat(models.isPinned(digits.id())).isTrue();
  }

  /**
   * Threat model: an enrolled node cannot "make another run a stored model that no operator
   * signed".
   */
  @Test
  void anUntrustedSignerIsRefusedBeforeAnyFileIsFetched() {
    SignedManifest foreign = signedByAStranger("digits", 1, "weights");
    membership.holder(1, foreign);
    source.holder(1, foreign, "weights");

    ModelException failure = failure(models.load("digits", 0, progress::add));

    assertThat(failure.code()).isEqualTo(Code.UNTRUSTED);
    assertThat(source.asked).containsExactly("manifest from 1");
    assertThat(engine.calls).isEmpty();
  }

  @Test
  void ignoresAManifestThatDoesNotMatchTheRequestedId() throws Exception {
    membership.holder(1, digits).holder(2, digits);
    source.manifest(1, digits.id(), second);
    source.holder(2, digits, "weights", "labels");

    assertThat(done(models.load("digits", 0, progress::add)).id()).isEqualTo(digits.id());
  }

  @Test
  void aFalseAdvertisementDoesNotHideTheNewestRealVersion() throws Exception {
    SignedManifest foreign = signedByAStranger("digits", 99, "evil");
    membership.holder(1, foreign).holder(2, second, digits);
    source.holder(1, foreign, "evil").holder(2, second, "better");

    assertThat(done(models.load("digits", 0, progress::add)).id()).isEqualTo(second.id());
    assertThat(engine.calls).containsExactly("load digits 2 better");
  }

  @Test
  void doesNotFallBackToAnOlderVersionWhenTheNewestCannotBeReached() {
    membership.holder(1, second).holder(2, digits);
    source.holder(2, digits, "weights", "labels");

    ModelException failure = failure(models.load("digits", 0, progress::add));

    assertThat(failure.code()).isEqualTo(Code.UNAVAILABLE);
    assertThat(failure).hasMessageContaining("no such manifest");
  }

  @Test
  void waitsForGossipToAdvertiseANewModel() throws Exception {
    models.close();
    models = open(new ModelsConfig(8, 100, 8, LIMIT, LIMIT, LIMIT, 0, DeviceChoice.AUTO), source);
    source.holder(1, digits, "weights", "labels");
    membership.afterViews(2, () -> membership.holder(1, digits));

    assertThat(done(models.load("digits", 0, progress::add)).id()).isEqualTo(digits.id());
  }

  @Test
  void deadHoldersAreNotAsked() throws IOException {
    models.close();
    Duration limit = Duration.ofSeconds(30);
    models =
        open(
            new ModelsConfig(8, 100, 8, Duration.ZERO, limit, limit, 0, DeviceChoice.AUTO), source);
    membership.dead(1, digits);

    assertThat(failure(models.load("digits", 0, progress::add)).code()).isEqualTo(Code.NOT_FOUND);
    assertThat(source.asked).isEmpty();
  }

  @Test
  void aFullStoreDeletesOneOldVersionForAPushOrAFetch() throws Exception {
    models.close();
    Duration limit = Duration.ofSeconds(30);
    models = open(new ModelsConfig(2, 100, 8, limit, limit, limit, 0, DeviceChoice.AUTO), source);
    push(digits, "weights", "labels");
    push(second, "better");
    SignedManifest third = signed("digits", 3, "best");
    assertThat(failure(models.importModel(third, List.of())).code()).isEqualTo(Code.FULL);
    assertThat(models.room().problem().map(Problem::kind)).contains("store-full");

    List<Long> deleted = new CopyOnWriteArrayList<>();
    models
        .room()
        .setPolicy(
            byHand -> List.of(digits.id(), second.id()),
            old -> false,
            old -> deleted.add(old.version()));
    assertThat(models.room().available().slots()).isEqualTo(2);
    push(third, "best");
    assertThat(deleted).containsExactly(1L);
    assertThat(models.ready("digits", 1)).isEmpty();

    SignedManifest fourth = signed("digits", 4, "latest");
    membership.holder(1, fourth);
    source.holder(1, fourth, "latest");
    done(models.place("digits", 4, true, progress::add));
    assertThat(models.resident()).extracting(Residency::version).containsExactly(3L, 4L);
    assertThat(models.room().problem().orElseThrow().summary())
        .contains("as many versions as it can");
    models.room().setPolicy(byHand -> List.of(third.id()), old -> false, old -> {});
    assertThat(models.room().problem()).isEmpty();
  }

  /** Fills a store of two slots with versions 1 and 2, of which policy lets the first go. */
  private void fillTheStore() throws Exception {
    models.close();
    Duration limit = Duration.ofSeconds(30);
    models = open(new ModelsConfig(2, 100, 8, limit, limit, limit, 0, DeviceChoice.AUTO), source);
    push(digits, "weights", "labels");
    push(second, "better");
    models.room().setPolicy(byHand -> List.of(digits.id()), old -> false, old -> {});
  }

  @Test
  void theProblemOfAFullStoreEndsWhenTheRefusedModelWouldFit() throws Exception {
    fillTheStore();
    models
        .room()
        .setPolicy(byHand -> byHand ? List.of(digits.id()) : List.of(), old -> false, old -> {});
    SignedManifest third = signed("digits", 3, "best");
    assertThat(failure(models.importModel(third, List.of())).code()).isEqualTo(Code.FULL);
    assertThat(models.room().problem().map(Problem::kind)).contains("store-full");

    done(models.room().deleteOldVersions(false));

    assertThat(models.room().problem()).isEmpty();
  }

  @Test
  void onlyAnAcceptedPushDeletesAnOldVersion() throws Exception {
    fillTheStore();
    SignedManifest other = signed("other", 1, "broken");

    engine.failure = InferenceException.Code.UNLOADABLE;
    assertThat(failure(importing(other, "broken")).code()).isEqualTo(Code.INVALID);
    assertThat(models.ready("digits", 1)).isPresent();
    assertThat(models.room().takeDeletedFor(other.id())).isEmpty();

    engine.failure = null;
    push(other, "broken");
    assertThat(models.ready("digits", 1)).isEmpty();
    assertThat(models.room().takeDeletedFor(other.id())).containsExactly(digits.manifest());
  }

  @Test
  void aVersionThatHasJustAnsweredIsDeletedOnlyByHand() throws Exception {
    fillTheStore();
    ModelUse use = models.use(digits.id());
    assertThat(use.begin(System.nanoTime())).isTrue();
    use.end();

    assertThat(failure(models.importModel(signed("other", 1, "new"), List.of())))
        .hasMessageContaining("model gc --old-versions");
    assertThat(done(models.room().deleteOldVersions(false))).containsExactly(digits.manifest());
  }

  @Test
  void aPinByHandOutlastsARepeatedPushAndARestart() throws Exception {
    push(digits, "weights", "labels");
    push(second, "better");
    done(models.pin("digits", 1, true));
    push(digits, "weights", "labels");
    restart();

    assertThat(models.isOnlyPushed(digits.id())).isFalse();
    assertThat(models.isOnlyPushed(second.id())).isTrue();
  }

  @Test
  void servesTheModelThatOverrulesItsOwnAndThenLetsItsOwnBeRemoved() throws Exception {
    SignedManifest one = signed("digits", 1, "one");
    SignedManifest other = signed("digits", 1, "other");
    boolean oneWins = one.id().compareTo(other.id()) > 0;
    SignedManifest winner = oneWins ? one : other;
    push(oneWins ? other : one, oneWins ? "other" : "one");
    membership.server(1, winner);
    source.holder(1, winner, oneWins ? "one" : "other");

    done(models.replaceOverruled("digits", 1));

    assertThat(models.ready("digits", 1).orElseThrow().id()).isEqualTo(winner.id());
    assertThat(models.isOnlyPushed(winner.id())).isTrue();
    assertThat(advertised).last().isEqualTo(List.of(residency(winner, Residency.State.READY)));
    assertThat(done(models.remove("digits", 1))).isEqualTo(1);
    assertThat(models.resident()).containsExactly(residency(winner, Residency.State.READY));
  }

  @Test
  void refusesTheVersionNumberOfAnAbsentNodesModel() {
    models.setAbsentCopies(() -> Stream.of(residency(digits, Residency.State.READY)));

    ModelException refusal = failure(models.importModel(signed("digits", 1), List.of()));

    assertThat(refusal.code()).isEqualTo(Code.CONFLICT);
    assertThat(refusal).hasMessageContaining("push this one as version 2");
  }

  @Test
  void acceptsAPushAfterATrialRun() throws Exception {
    push(digits, "weights", "labels");

    assertThat(engine.calls).containsExactly("load digits 1 weights labels");
    assertThat(models.resident()).containsExactly(residency(digits, Residency.State.READY));
    assertThat(models.manifest(digits.id())).isPresent();
    Digest weights = digits.manifest().files().get(0).digest();
    Chunk whole = new Chunk(0, 7, weights);
    assertThat(models.exports().index(Fakes.node(0), weights).chunks()).containsExactly(whole);
    assertThat(models.exports().range(Fakes.node(0), ChunkRange.whole(weights, whole)))
        .isEqualTo(ByteBuffer.wrap(bytes("weights")));
  }

  @Test
  void aPushThatFailsItsTrialLeavesNothing() {
    engine.failure = InferenceException.Code.UNLOADABLE;
    assertThat(failure(importing(digits, "weights", "labels")).code()).isEqualTo(Code.INVALID);
    engine.failure = InferenceException.Code.LOCAL_FAULT;
    assertThat(failure(importing(digits, "weights", "labels")).code()).isEqualTo(Code.LOCAL_FAULT);
    engine.failure = InferenceException.Code.OUT_OF_MEMORY;
    assertThat(failure(importing(digits, "weights", "labels")).code())
        .isEqualTo(Code.OUT_OF_MEMORY);

    assertThat(models.resident()).isEmpty();
    assertThat(advertised).isEmpty();
    assertThat(directory.resolve("blobs")).isEmptyDirectory();
    assertThat(directory.resolve("links")).isEmptyDirectory();
    assertThat(directory.resolve("manifests")).isEmptyDirectory();
  }

  @Test
  void aPushOfWrongOrMissingBytesIsInvalid() {
    ModelException wrong = failure(importing(digits, "weights", "LABELS"));
    assertThat(wrong.code()).isEqualTo(Code.INVALID);
    assertThat(wrong).hasMessageContaining("'file1'");

    ModelException missing = failure(importing(digits, "weights"));
    assertThat(missing.code()).isEqualTo(Code.INVALID);
    assertThat(missing).hasMessageContaining("'file1' was not sent");
    assertThat(engine.calls).doesNotContain("load digits 1 weights labels");
    assertThat(directory.resolve("blobs")).isEmptyDirectory();
    assertThat(directory.resolve("partial")).isEmptyDirectory();
  }

  @Test
  void aPushOfAVersionTakenHereOrElsewhereIsRefusedWithTheNextFreeOne() throws Exception {
    push(digits, "weights", "labels");
    membership.holder(1, second);
    SignedManifest rival = signed("digits", 1, "rival");
    SignedManifest rivalOfSecond = signed("digits", 2, "rival");

    for (SignedManifest refused : List.of(rival, rivalOfSecond)) {
      assertThatExceptionOfType(ModelException.class)
          .isThrownBy(() -> models.stage(refused, refused.manifest().files().get(0)))
          .satisfies(e -> assertThat(e.code()).isEqualTo(Code.CONFLICT))
          .withMessageContaining("push this one as version 3");
    }
  }

  @Test
  void rejectsAnUntrustedPushBeforeReceivingItsBytes() {
    SignedManifest foreign = signedByAStranger("digits", 1, "weights");

    assertThatExceptionOfType(ModelException.class)
        .isThrownBy(() -> models.stage(foreign, foreign.manifest().files().get(0)))
        .satisfies(e -> assertThat(e.code()).isEqualTo(Code.UNTRUSTED));
    assertThat(failure(models.importModel(foreign, List.of())).code()).isEqualTo(Code.UNTRUSTED);
  }

  @Test
  void theSamePushAgainChangesNothing() throws Exception {
    push(digits, "weights", "labels");
    push(digits, "weights", "labels");

    assertThat(engine.calls).hasSize(1);
    assertThat(directory.resolve("partial")).isEmptyDirectory();
  }

  @Test
  void enforcesTheLimitsOnModelCountAndSize() throws Exception {
    models.close();
    Duration limit = Duration.ofSeconds(30);
    models = open(new ModelsConfig(1, 7, 8, limit, limit, limit, 0, DeviceChoice.AUTO), source);
    SignedManifest large = signed("large", 1, "too large");
    push(digits, "weights", "labels");

    for (SignedManifest refused : List.of(second, large)) {
      assertThat(failure(models.importModel(refused, List.of())).code()).isEqualTo(Code.FULL);
    }
  }

  @Test
  void theNewestLoadedVersionServesAndTheOlderStaysUntilItIsUnloaded() throws Exception {
    push(digits, "weights", "labels");
    push(second, "better");

    assertThat(models.ready("digits", 0).map(ReadyModel::id)).contains(second.id());
    assertThat(models.ready("digits", 1).map(ReadyModel::id)).contains(digits.id());

    assertThat(done(models.unload("digits", 2))).isEqualTo(1);
    assertThat(models.ready("digits", 0).map(ReadyModel::id)).contains(digits.id());
    assertThat(models.ready("digits", 2)).isEmpty();
    assertThat(models.ready("other", 0)).isEmpty();
    assertThat(engine.calls).endsWith("unload");
    assertThat(models.resident())
        .containsExactly(
            residency(digits, Residency.State.READY), residency(second, Residency.State.STORED));
  }

  @Test
  void removesOnlyUnloadedModels() throws Exception {
    push(digits, "weights", "labels");
    assertThat(failure(models.remove("digits", 0)).code()).isEqualTo(Code.STILL_LOADED);

    assertThat(done(models.unload("digits", 0))).isEqualTo(1);
    assertThat(done(models.unload("digits", 0))).isZero();
    assertThat(done(models.remove("digits", 0))).isEqualTo(1);

    assertThat(models.resident()).isEmpty();
    assertThat(directory.resolve("blobs")).isEmptyDirectory();
    assertThat(failure(models.remove("digits", 0)).code()).isEqualTo(Code.NOT_FOUND);
    assertThat(failure(models.unload("digits", 3)).code()).isEqualTo(Code.NOT_FOUND);
    assertThatExceptionOfType(NoSuchFileException.class)
        .isThrownBy(
            () -> models.exports().index(Fakes.node(0), digits.manifest().files().get(0).digest()));
  }

  @Test
  void aRestartedNodeServesAgainWhatItServed() throws Exception {
    push(digits, "weights", "labels");
    push(second, "better");
    done(models.unload("digits", 1));
    restart();

    assertThat(models.ready("digits", 0)).isEmpty();
    assertThat(done(models.start())).isEqualTo(1);

    assertThat(models.ready("digits", 0).map(ReadyModel::id)).contains(second.id());
    assertThat(models.resident())
        .containsExactly(
            residency(digits, Residency.State.STORED), residency(second, Residency.State.READY));
    assertThat(source.asked).isEmpty();
  }

  @Test
  void anIdleModelMakesRoomAndComesBackOnDemandAlsoAfterARestart() throws Exception {
    engine.capacity = 1;
    push(digits, "weights", "labels");
    push(second, "better");
    List<Residency> secondLoaded =
        List.of(
            residency(digits, Residency.State.EVICTED), residency(second, Residency.State.READY));
    assertThat(models.resident()).isEqualTo(secondLoaded);
    assertThat(models.ready("digits", 1)).isEmpty();

    restart();
    assertThat(done(models.start())).isEqualTo(1);
    assertThat(models.resident()).isEqualTo(secondLoaded);

    done(models.loadStored("digits", 1));
    assertThat(models.resident())
        .containsExactly(
            residency(digits, Residency.State.READY), residency(second, Residency.State.EVICTED));
    assertThat(engine.loaded).containsOnlyKeys(digits.id());
  }

  @Test
  void anEvictedModelThatIsUnloadedStaysUnloaded() throws Exception {
    engine.capacity = 1;
    push(digits, "weights", "labels");
    push(second, "better");
    assertThat(failure(models.remove("digits", 1)).code()).isEqualTo(Code.STILL_LOADED);

    assertThat(done(models.unload("digits", 1))).isEqualTo(1);
    restart();
    done(models.start());

    assertThat(models.resident())
        .containsExactly(
            residency(digits, Residency.State.STORED), residency(second, Residency.State.READY));
  }

  @Test
  void aModelInUseIsNotEvicted() throws Exception {
    engine.capacity = 1;
    push(digits, "weights", "labels");
    ModelUse use = models.use(digits.id());
    assertThat(use.begin(0)).isTrue();
    CompletableFuture<ReadyModel> waits = importing(second, "better");
    assertThat(waits).isNotDone();
    assertThat(models.ready("digits", 1)).isPresent();

    use.end();

    assertThat(done(waits).id()).isEqualTo(second.id());
    assertThat(use.begin(0)).as("evicted").isFalse();
  }

  @Test
  void refetchesADamagedFile() throws Exception {
    push(digits, "weights", "labels");
    membership.holder(1, digits);
    source.holder(1, digits, "weights", "labels");
    done(models.unload("digits", 0));
    Path blob = directory.resolve("blobs").resolve(Digest.sha256(bytes("weights")).toString());
    Files.writeString(blob, "wEights");

    done(models.load("digits", 0, progress::add));

    assertThat(source.asked).contains("index of file0 from 1", "chunk at 6 from 1");
    assertThat(engine.calls).endsWith("load digits 1 weights labels");
  }

  @Test
  void loadsOnDemandOnlyFromDiskAndNeverFetches() throws Exception {
    push(digits, "weights", "labels");
    done(models.unload("digits", 0));
    membership.holder(1, digits, second);
    source.holder(1, second, "better");

    assertThat(failure(models.loadStored("digits", 2)).code()).isEqualTo(Code.NOT_FOUND);
    assertThat(done(models.loadStored("digits", 1)).id()).isEqualTo(digits.id());
    assertThat(done(models.loadStored("digits", 1)).id()).isEqualTo(digits.id());

    assertThat(models.ready("digits", 0).map(ReadyModel::id)).contains(digits.id());
    assertThat(engine.calls.stream().filter(call -> call.startsWith("load"))).hasSize(2);
    assertThat(source.asked).isEmpty();
  }

  @Test
  void repairsAFileFoundCorruptWhileServingAPeer() throws Exception {
    push(digits, "weights", "labels");
    membership.holder(1, digits);
    source.holder(1, digits, "weights", "labels");
    Digest weights = Digest.sha256(bytes("weights"));
    Path blob = directory.resolve("blobs").resolve(weights.toString());
    Chunk never = new Chunk(0, 3, weights);
    assertThatExceptionOfType(DamagedFileException.class)
        .isThrownBy(() -> models.exports().range(Fakes.node(0), ChunkRange.whole(weights, never)));
    assertThat(done(models.unload("digits", 0))).isEqualTo(1);
    assertThat(source.asked).as("a chunk that never was there repairs nothing").isEmpty();
    Files.writeString(blob, "wEights");

    assertThatExceptionOfType(DamagedFileException.class)
        .isThrownBy(() ->
            models
                .exports()
                .range(Fakes.node(0), ChunkRange.whole(weights, new Chunk(0, 7, weights))));

    await().until(() -> Files.exists(blob) && Files.readString(blob).equals("weights"));
    assertThat(source.asked).contains("index of file0 from 1").doesNotHaveDuplicates();
  }

  @Test
  void aCorruptFileDoesNotStopOtherModelsFromLoadingAtStartup() throws Exception {
    push(digits, "weights", "labels");
    push(second, "better");
    Files.writeString(
        directory.resolve("blobs").resolve(Digest.sha256(bytes("weights")).toString()), "wEights");
    restart();

    assertThat(done(models.start())).isEqualTo(1);
    assertThat(models.ready("digits", 0).map(ReadyModel::id)).contains(second.id());
    assertThat(models.ready("digits", 1)).isEmpty();
  }

  @Test
  void closingFailsRunningAndQueuedOperations() throws Exception {
    membership.holder(1, digits);
    source.holder(1, digits, "weights", "labels").silent((peer, chunk) -> true);
    List<CompletableFuture<ReadyModel>> loads =
        Stream.generate(() -> models.load("digits", 0, step -> {})).limit(20).toList();
    await().until(() -> source.asked.contains("index of file0 from 1"));

    models.close();

    loads.forEach(load -> assertThat(failure(load)).hasMessageContaining("stopping"));
    assertThat(failure(models.unload("digits", 0))).hasMessageContaining("stopping");
  }

  @Test
  void theDefaultsAreAsDocumented() {
    assertThat(ModelsConfig.DEFAULT)
        .isEqualTo(
            new ModelsConfig(
                256,
                16L << 30,
                64,
                Duration.ofSeconds(3),
                Duration.ofSeconds(30),
                Duration.ofMinutes(10),
                0,
                DeviceChoice.AUTO));
    assertThat(ModelsConfig.DEFAULT.withMaxBytesPerSecond(7).maxBytesPerSecond()).isEqualTo(7);
  }

  private Models open(ModelsConfig config, SwarmCalls from) throws IOException {

    return Models.open(
        state,
        config,
        new ModelPorts(
            engine,
            from,
            Fakes::trusted,
            membership::view,
            FarMembers.none(),
            advertised::add,
            () -> false,
            NodeRuntime.system()));
  }

  private void restart() throws IOException {
    models.close();
    engine.calls.clear();
    engine.loaded.clear();
    models = open(ModelsConfig.DEFAULT, source);
  }

  private void push(SignedManifest manifest, String... contents) throws Exception {
    done(importing(manifest, contents));
  }

  private CompletableFuture<ReadyModel> importing(SignedManifest manifest, String... contents) {
    List<BlobWriter> staged = new ArrayList<>();
    try {
      for (String content : contents) {
        BlobWriter writer = models.stage(manifest, manifest.manifest().files().get(staged.size()));
        writer.write(ByteBuffer.wrap(bytes(content)));
        staged.add(writer);
      }
    } catch (ModelException | IOException e) {
      throw new AssertionError(e);
    }
    return models.importModel(manifest, staged);
  }

  private static Residency residency(SignedManifest manifest, Residency.State state) {
    return new Residency(
        manifest.manifest().name(), manifest.manifest().version(), manifest.id().toString(), state);
  }
}
