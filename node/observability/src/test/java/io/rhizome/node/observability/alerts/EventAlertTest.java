// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.base.events.PipelineSighting;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EventAlertTest {
  private static final String FIRING = "eu firing event door/porch";
  private static final String RESOLVED = "eu resolved event door/porch";

  private final AlertMesh mesh;

  EventAlertTest(@TempDir Path directory) {
    mesh = new AlertMesh(directory);
    mesh.apply("Receiver", "eu", "{url: 'http://eu.example'}");
    mesh.apply("Alert", "visitor", "{event: {pipeline: door, zone: porch, labels: [person]}}");
    mesh.run(4);
  }

  private void see(String node, PipelineSighting.Type type, String zone, String label) {
    mesh.see(node, new PipelineSighting("door", node.substring(0, 1), type, zone, "", label));
    mesh.run(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a1", "a2", "b1", "b2"})
  void anyNodeSendsAtOnceAndEventsInARowAreOneAlert(String node) {
    see(node, PipelineSighting.Type.ENTERED, "porch", "person");
    assertThat(mesh.told).containsExactly(FIRING);
    see(node, PipelineSighting.Type.ENTERED, "porch", "person");
    mesh.run(20);
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
    see(node, PipelineSighting.Type.ENTERED, "porch", "person");
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED, FIRING);
  }

  @Test
  void otherEventsAndSilencedOnesAreNotSent() {
    see("b1", PipelineSighting.Type.ENTERED, "porch", "cat");
    see("b1", PipelineSighting.Type.ENTERED, "street", "person");
    see("b1", PipelineSighting.Type.LEFT, "porch", "person");
    mesh.apply("Silence", "day", "{alert: visitor, until: '2031-01-01T00:00:00Z', reason: open}");
    see("b1", PipelineSighting.Type.ENTERED, "porch", "person");
    mesh.run(20);
    assertThat(mesh.told).isEmpty();
  }

  @Test
  void anotherNodeResolvesTheAlertOfOneThatIsGone() {
    see("b1", PipelineSighting.Type.ENTERED, "porch", "person");
    mesh.retire("b1");
    mesh.run(240);
    assertThat(mesh.told).containsExactly(FIRING, RESOLVED);
  }

  @Test
  void aRuleThatCanNeverFireIsRefused() {
    assertThatThrownBy(() -> mesh.apply("Alert", "a", "{event: {pipeline: p, zone: z, line: l}}"))
        .hasMessageContaining("no event has all of these");
    assertThatThrownBy(() -> mesh.apply("Alert", "a", "{event: {pipeline: p}, for: 1m}"))
        .hasMessageContaining("fires at once");
  }
}
