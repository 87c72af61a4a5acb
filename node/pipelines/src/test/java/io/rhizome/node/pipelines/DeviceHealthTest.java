// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.rhizome.mesh.v1.PipelineDevices.State;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.pipelines.DeviceHealth.Fault;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeviceHealthTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private static PipelineSpec spec(String topic) throws IOException {
    return PipelineSpec.read(
        "p",
        new YAMLMapper()
            .readTree(
                "{steps: [{model: m}], source: {mqtt: 'mqtt://my_broker:1884', topic: '%s', expectEvery: 5s}}"
                    .formatted(topic)));
  }

  private static PipelineSpec.Subscription source(String topic) throws IOException {
    return (PipelineSpec.Subscription) Objects.requireNonNull(spec(topic).source());
  }

  private static void listen(DeviceHealth health, long seconds) {
    health.onListened(seconds * SECOND);
    health.newlySilent().forEach(health::onReported);
  }

  @Test
  void aMistypedFilterIsSilentUntilADeviceAppears() throws IOException {
    DeviceHealth health = new DeviceHealth(source("motrs/+"));
    listen(health, 11);

    assertThat(DeviceProblems.of(spec("motrs/+"), source("motrs/+"), health, 0))
        .singleElement()
        .extracting(Problem::text)
        .asString()
        .contains("'motrs/+' within 10 s", "source.topic");
    assertThat(health.isFaulty("motrs/1")).isTrue();
    health.onResult("motrs/1");
    assertThat(health.faults()).isEmpty();
  }

  @Test
  void aReconnectionGivesEachDeviceItsTimeAgainAndARetainedReadingDoesNot() throws IOException {
    DeviceHealth health = new DeviceHealth(source("+"));
    health.onRetained("a");
    listen(health, 9);
    health.onResumed();
    listen(health, 9);
    assertThat(health.faults()).isEmpty();

    health.onRetained("a");
    listen(health, 2);
    assertThat(health.faults()).containsExactly(new Fault("a", State.SILENT));

    listen(health, TimeUnit.DAYS.toSeconds(7));
    assertThat(health.faults()).isEmpty();
  }

  @Test
  void manyFaultsMakeFewProblemsAndDevicesAreBounded() throws IOException {
    DeviceHealth health = new DeviceHealth(source("+"));
    assertThat(DeviceProblems.of(spec("+"), source("+"), health, 3))
        .map(Problem::severity)
        .containsExactly(Severity.INFO);
    for (int i = 0; i < DeviceHealth.MAX_DEVICES + 10; i++) {
      health.onResult("d" + i);
    }
    listen(health, 11);

    List<Problem> problems = DeviceProblems.of(spec("+"), source("+"), health, 3);
    assertThat(problems)
        .hasSize(6)
        .map(Problem::subject)
        .startsWith("p/d0")
        .doesNotHaveDuplicates();
    assertThat(problems.get(5).summary()).contains(DeviceHealth.MAX_DEVICES - 5 + " more");
  }

  @Test
  void devicesSurviveAMoveAndARestartButNotAnotherFilter(@TempDir Path dir) throws IOException {
    DeviceHealth owner = new DeviceHealth(source("+"));
    owner.onResult("dead");
    listen(owner, 11);
    owner.onResult("dying");
    DeviceKeeper next =
        new DeviceKeeper(StateDirectory.open(dir), "p", source("+"), null, Runnable::run);
    next.health.adopt(owner.notes());
    assertThat(next.onRound(false)).contains(owner.notes());
    assertThat(next.onRound(false)).isEmpty();

    DeviceKeeper restarted =
        new DeviceKeeper(StateDirectory.open(dir), "p", source("+"), null, Runnable::run);
    restarted.health.onListened(11 * SECOND);

    assertThat(restarted.health.faults()).containsExactly(new Fault("dead", State.SILENT));
    assertThat(restarted.health.newlySilent()).containsExactly(new Fault("dying", State.SILENT));
    assertThat(
            new DeviceKeeper(StateDirectory.open(dir), "p", source("x/+"), restarted, Runnable::run)
                .health.faults())
        .isEmpty();
  }
}
