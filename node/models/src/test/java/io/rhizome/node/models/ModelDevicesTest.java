// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import static io.rhizome.node.models.Fakes.done;
import static io.rhizome.node.models.Fakes.failure;
import static io.rhizome.node.models.Fakes.signed;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Residency;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.executor.devices.DeviceChoice.Placement;
import io.rhizome.node.executor.devices.DeviceChoice.Shortfall;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.models.download.ModelPorts;
import io.rhizome.node.models.loading.GpuFallback;
import io.rhizome.node.models.loading.SlowedVersions;
import io.rhizome.node.models.store.LoadRules;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The devices that models are loaded on. */
class ModelDevicesTest {
  private static final Device GPU = new Device(0);
  private static final DeviceChoice ON_GPU = new DeviceChoice(GPU);

  @TempDir private Path directory;

  private final SignedManifest digits = signed("digits", 1, "weights");
  private final SignedManifest words = signed("words", 1, "vectors");
  private final Fakes.Membership membership = new Fakes.Membership();
  private final Fakes.Source source = new Fakes.Source();
  private final Fakes.Engine engine = new Fakes.Engine();
  private Models models;

  @BeforeEach
  void openModels() throws IOException {
    membership.holder(1, digits, words);
    source.holder(1, digits, "weights");
    source.holder(1, words, "vectors");
    models = open(DeviceChoice.AUTO);
  }

  @AfterEach
  void closeModels() {
    models.close();
  }

  private Models open(DeviceChoice standard) throws IOException {
    return Models.open(
        StateDirectory.open(directory),
        ModelsConfig.DEFAULT.withDevice(standard),
        new ModelPorts(
            engine,
            source,
            Fakes::trusted,
            membership::view,
            FarMembers.none(),
            held -> {},
            () -> false,
            NodeRuntime.system()));
  }

  private void restart(DeviceChoice standard) throws Exception {
    models.close();
    engine.loaded.clear();
    models = open(standard);
    done(models.start());
  }

  private void load(String name, DeviceChoice device) throws Exception {
    done(models.load(name, 0, device, progress -> {}));
  }

  @Test
  void keepsAChosenDeviceOverARestart() throws Exception {
    load("digits", ON_GPU);
    done(models.load("words", 0, progress -> {}));

    restart(new DeviceChoice(new Device(1)));

    assertThat(engine.loaded).containsEntry(digits.id(), GPU);
    assertThat(engine.loaded).containsEntry(words.id(), new Device(1));
  }

  @Test
  void forgetsAChosenDeviceOnceTheModelIsUnloaded() throws Exception {
    load("digits", ON_GPU);
    done(models.unload("digits", 0));

    done(models.load("digits", 0, progress -> {}));

    assertThat(engine.loaded).containsEntry(digits.id(), Device.CPU);
  }

  @Test
  void doesNotMoveALoadedModel() throws Exception {
    load("digits", ON_GPU);

    ModelException failure =
        failure(models.load("digits", 0, DeviceChoice.parse("cpu"), progress -> {}));

    assertThat(failure.code()).isEqualTo(Code.STILL_LOADED);
    assertThat(failure).hasMessageContaining("runs on gpu:0 here; unload it first");
    load("digits", ON_GPU);
    load("digits", DeviceChoice.AUTO);
  }

  @Test
  void fallsBackToTheCpuOnlyIfTheDeviceWasNotChosen() throws Exception {
    engine.gpuCount = 1;
    engine.broken = GPU;

    load("digits", DeviceChoice.AUTO);

    assertThat(engine.loaded).containsEntry(digits.id(), Device.CPU);
    assertThat(models.gpuFallbacks())
        .extracting(GpuFallback::placement)
        .containsExactly(
            new Placement(Device.CPU, Shortfall.FAILED, "it failed on gpu:0: as told"));
    assertThat(failure(models.load("words", 0, ON_GPU, progress -> {})).code())
        .isEqualTo(Code.LOCAL_FAULT);
    assertThat(engine.loaded).containsOnlyKeys(digits.id());
    done(models.unload("digits", 0));
    assertThat(models.gpuFallbacks()).isEmpty();
  }

  @Test
  void advertisesAVersionThatFellBackUnlessTheOtherDidToo() throws Exception {
    SignedManifest next = signed("digits", 2, "better");
    membership.holder(2, next);
    source.holder(2, next, "better");
    Map<String, String> labels = new ConcurrentHashMap<>();
    models.reportSlowedVersions(value -> labels.put(SlowedVersions.LABEL, value));
    engine.gpuCount = 1;
    done(models.load("digits", 1, progress -> {}));

    engine.broken = GPU;
    done(models.load("digits", 2, progress -> {}));
    assertThat(models.resident())
        .filteredOn(held -> SlowedVersions.contains(labels, held))
        .extracting(Residency::version)
        .containsExactly(2L);

    done(models.unload("digits", 1));
    done(models.load("digits", 1, progress -> {}));
    assertThat(labels).containsEntry(SlowedVersions.LABEL, "");
  }

  @Test
  void blamesTheFileOnlyIfItFailsOnTheCpuToo() {
    engine.failure = InferenceException.Code.UNLOADABLE;

    assertThat(failure(models.load("words", 0, ON_GPU, progress -> {})).code())
        .isEqualTo(Code.INVALID);
  }

  @Test
  void triesTheNextGpuIfOneFails() throws Exception {
    engine.gpuCount = 2;
    engine.broken = GPU;

    load("digits", DeviceChoice.AUTO);

    assertThat(engine.loaded).containsEntry(digits.id(), new Device(1));
    assertThat(models.gpuFallbacks()).isEmpty();
  }

  /** Loads both models by hand on a card that holds one. */
  private void loadBothOnOneCard() throws Exception {
    engine.gpuCount = 1;
    engine.gpuCapacity = 1;
    load("digits", DeviceChoice.AUTO);
    load("words", DeviceChoice.AUTO);
  }

  private void request(SignedManifest model, int times) {
    for (int i = 0; i < times; i++) {
      assertThat(models.use(model.id()).begin(System.nanoTime())).isTrue();
      models.use(model.id()).end();
    }
  }

  @Test
  void anIdleModelLeavesTheCardToANewOne() throws Exception {
    loadBothOnOneCard();

    assertThat(engine.loaded).containsExactly(Map.entry(words.id(), GPU));
  }

  @Test
  void aModelThatMustStayInMemoryMovesToTheCpu() throws Exception {
    models.setLoadRules(name -> new LoadRules(false, null, Map.of()));

    loadBothOnOneCard();

    assertThat(engine.loaded).containsEntry(words.id(), GPU).containsEntry(digits.id(), Device.CPU);
    assertThat(models.ready("digits", 0)).isPresent();
  }

  @Test
  void theCardGoesToTheModelWithFarMoreRequestsAndStaysThere() throws Exception {
    loadBothOnOneCard();
    assertThat(models.use(words.id()).begin(System.nanoTime())).isTrue();
    done(models.loadStored("digits", 0));
    models.use(digits.id()).end();

    assertThat(done(models.moveToGpus())).isTrue();
    assertThat(engine.loaded).containsEntry(words.id(), GPU).containsEntry(digits.id(), Device.CPU);

    models.use(words.id()).end();
    request(digits, 20);
    assertThat(done(models.moveToGpus())).isFalse();
    assertThat(engine.loaded).containsExactly(Map.entry(digits.id(), GPU));

    assertThat(models.use(digits.id()).begin(System.nanoTime())).isTrue();
    done(models.loadStored("words", 0));
    assertThat(engine.loaded).containsEntry(digits.id(), GPU).containsEntry(words.id(), Device.CPU);
  }

  @Test
  void evictsFromTheDeviceThatIsFull() throws Exception {
    SignedManifest faces = signed("faces", 1, "eyes");
    membership.holder(2, faces);
    source.holder(2, faces, "eyes");
    engine.capacity = 1;
    load("digits", ON_GPU);
    load("words", DeviceChoice.parse("cpu"));

    load("faces", ON_GPU);

    assertThat(engine.loaded).containsOnlyKeys(words.id(), faces.id());
  }

  @Test
  void followsTheLoadRulesOfPlacement() throws Exception {
    models.setLoadRules(name -> new LoadRules(false, ON_GPU, Map.of()));
    engine.capacity = 1;
    done(models.place("digits", 1, true, progress -> {}));
    done(models.place("words", 1, true, progress -> {}));

    assertThat(engine.loaded).containsEntry(digits.id(), GPU);
  }

  @Test
  void servesModelsWhoseDevicesCannotBeRead() throws Exception {
    load("digits", ON_GPU);
    Files.delete(directory.resolve(".devices.json.checked"));
    Files.writeString(directory.resolve("devices.json"), "{\"no digest\":\"gpu:0\"}");

    restart(DeviceChoice.AUTO);

    assertThat(engine.loaded).containsEntry(digits.id(), Device.CPU);
    assertThat(directory.resolve("devices.json.unread")).exists();
  }
}
