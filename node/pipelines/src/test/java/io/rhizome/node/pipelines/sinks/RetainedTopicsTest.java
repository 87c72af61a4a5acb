// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.rhizome.node.pipelines.mqtt.Publication;
import io.rhizome.node.policy.resources.PipelineSpec;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RetainedTopicsTest {
  private static final String MOTORS =
      "source: {mqtt: 'mqtt://b', topic: motors/+/v}, sinks: [{mqtt: 'mqtt://b', topic: 'scores/{device}', retain: true}]";

  private static PipelineSpec spec(String fields) throws IOException {
    return PipelineSpec.read(
        "p", new YAMLMapper().readTree("{steps: [{model: m}], " + fields + "}"));
  }

  private static PipelineSpec camera(String zone) throws IOException {
    return spec(
        "source: {file: a}, objects: {zones: {%s: [[0, 0], [1, 0], [1, 1]]}}, sinks: [{mqtt: 'mqtt://b', topic: door, homeAssistant: true}]"
            .formatted(zone));
  }

  private static RetainedTopics topicsOf(PipelineSpec spec) {
    return new RetainedTopics("mesh/p", spec, spec.sinks().get(0));
  }

  private static List<String> texts(List<Publication> messages) {
    assertThat(messages).allMatch(Publication::retained);
    return messages.stream()
        .map(one ->
            one.topic().replaceAll("rhizome_\\w+", "ID") + " " + new String(one.payload(), UTF_8))
        .toList();
  }

  @Test
  void onlyTheNewestStateOfEachDeviceIsSentAndAllAgainOnANewConnection() throws IOException {
    RetainedTopics topics = topicsOf(spec(MOTORS));
    topics.setOnline(true);
    topics.setState("motors/1/v", "a");
    topics.setState("motors/1/v", "b");
    topics.setState("motors/2/v", "c");
    List<String> all =
        List.of("scores/1/state b", "scores/2/state c", "scores/availability online");
    assertThat(texts(topics.takeNews())).isEqualTo(all);

    topics.setState("motors/2/v", "c");
    assertThat(topics.hasNews()).isFalse();
    topics.onConnected();
    assertThat(texts(topics.takeNews())).isEqualTo(all);
  }

  @Test
  void aRemovedDeviceLosesItsTopicsUnlessItIsBack() throws IOException {
    RetainedTopics topics = topicsOf(spec(MOTORS.replace("retain", "homeAssistant")));
    topics.setState("motors/1/v", "a");
    assertThat(topics.takeNews()).hasSize(5);

    topics.removeDevice("motors/1/v");
    assertThat(topics.hasNews()).isTrue();
    assertThat(texts(topics.takeNews()))
        .hasSize(4)
        .contains("homeassistant/sensor/ID/score/config ", "scores/1/state ");
    topics.onConnected();
    assertThat(texts(topics.takeNews())).containsExactly("scores/availability offline");

    topics.removeDevice("motors/1/v");
    topics.setState("motors/1/v", "a");
    assertThat(texts(topics.takeNews())).hasSize(4).contains("scores/1/state a");
  }

  @Test
  void sinksThatDifferAfterTheDeviceShareNoAvailabilityAndNoConnection() throws IOException {
    RetainedTopics heat = topicsOf(spec(MOTORS.replace("{device}", "{device}/heat")));
    RetainedTopics noise = topicsOf(spec(MOTORS.replace("{device}", "{device}/noise")));

    assertThat(heat.availability(true).topic()).isEqualTo("scores/heat/availability");
    assertThat(heat.clientId()).isNotEqualTo(noise.clientId());
  }

  @Test
  void aDeviceIsAnnouncedOnceAfterItsFirstState() throws IOException {
    RetainedTopics topics = topicsOf(camera("porch"));
    assertThat(texts(topics.takeNews())).containsExactly("door/availability offline");
    topics.setState("", "a");
    assertThat(texts(topics.takeNews()))
        .map(text -> text.split(" ", 2)[0])
        .containsExactly(
            "door/state",
            "homeassistant/binary_sensor/ID/zone_porch/config",
            "homeassistant/sensor/ID/zone_porch/config",
            "homeassistant/event/ID/object/config");
    topics.setState("", "b");
    assertThat(texts(topics.takeNews())).containsExactly("door/state b");
  }

  @Test
  void aChangeRemovesOnlyTheTopicsThatAreGone() throws IOException {
    RetainedTopics topics = topicsOf(camera("porch"));

    assertThat(texts(topics.removals(camera("yard"))))
        .containsExactly(
            "homeassistant/binary_sensor/ID/zone_porch/config ",
            "homeassistant/sensor/ID/zone_porch/config ");
    assertThat(texts(topics.removals(null)))
        .hasSize(5)
        .contains("door/state ", "door/availability ");
  }
}
