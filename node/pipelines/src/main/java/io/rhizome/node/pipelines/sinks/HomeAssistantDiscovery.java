// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.policy.resources.ObjectSpec;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.policy.resources.SinkTopics;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The messages by which Home Assistant discovers the entities of one camera or sensor. They follow
 * the schemas of its MQTT integration in release 2026.12.2. Each entity has a message of its own,
 * so an empty message removes it.
 */
final class HomeAssistantDiscovery {
  private final SinkTopics topics;
  private final String device;
  private final String deviceId;
  private final Map<String, ObjectNode> byTopic = new LinkedHashMap<>();

  private HomeAssistantDiscovery(SinkTopics topics, String device, String deviceId) {
    this.topics = topics;
    this.device = device;
    this.deviceId = deviceId;
  }

  /**
   * Returns the messages by topic.
   *
   * @param deviceId has only letters, digits and '_', and is the same at every owner
   */
  static Map<String, ObjectNode> of(
      PipelineSpec pipeline, boolean snapshots, SinkTopics topics, String device, String deviceId) {
    HomeAssistantDiscovery discovery = new HomeAssistantDiscovery(topics, device, deviceId);
    ObjectSpec objects = pipeline.objects();
    if (objects != null) {
      discovery.addObjects(objects);
    } else {
      discovery.addFindings(pipeline.source() instanceof PipelineSpec.Subscription);
    }
    if (snapshots) {
      discovery
          .add("image", "snapshot", "Snapshot")
          .put("image_topic", topics.snapshot(device))
          .put("content_type", "image/jpeg");
    }
    return discovery.byTopic;
  }

  private void addObjects(ObjectSpec objects) {
    for (String zone : objects.zones().keySet()) {
      String count = "value_json['zones']['%s'].values() | sum".formatted(zone);
      addState("binary_sensor", "zone_" + zone, zone + " occupancy", onIf(count))
          .put("device_class", "occupancy");
      addState("sensor", "zone_" + zone, zone + " count", count)
          .put("state_class", "measurement")
          .put("json_attributes_topic", topics.state(device))
          .put(
              "json_attributes_template",
              "{{ value_json['zones']['%s'] | tojson }}".formatted(zone));
    }
    objects
        .lines()
        .forEach((line, shape) -> {
          for (String way : shape.directions()) {
            String total = "value_json['lines']['%s']['%s']".formatted(line, way);
            addState("sensor", "line_" + line + "_" + way, line + " " + way, total)
                .put("state_class", "total_increasing");
          }
        });
    // The template leaves out the snapshot, and ignores messages about the camera's health.
    add("event", "object", "Object")
        .put("state_topic", topics.results(device))
        .put(
            "value_template",
            "{% if value_json.object is defined %}{{ {'event_type': value_json.event,"
                + " 'place': value_json.zone | default(value_json.line),"
                + " 'direction': value_json.direction | default(none),"
                + " 'label': value_json.object.label, 'object_id': value_json.object.id,"
                + " 'duration_millis': value_json.durationMillis} | tojson }}{% endif %}")
        .putArray("event_types")
        .add("entered")
        .add("left")
        .add("crossed");
  }

  private void addFindings(boolean hasScore) {
    addState("binary_sensor", "finding", "Finding", onIf("value_json.present"));
    addState("sensor", "labels", "Labels", "(value_json.present | join(', '))[:255] or None");
    if (hasScore) {
      addState("sensor", "score", "Score", "value_json.score | default(None)")
          .put("state_class", "measurement");
    }
  }

  private static String onIf(String condition) {
    return "'ON' if (" + condition + ") else 'OFF'";
  }

  private ObjectNode addState(String platform, String key, String name, String expression) {
    return add(platform, key, name)
        .put("state_topic", topics.state(device))
        .put("value_template", "{{ " + expression + " }}");
  }

  /** An entity is available while the pipeline runs, and its device's state has no error. */
  private ObjectNode add(String platform, String key, String name) {
    ObjectNode entity = JsonNodeFactory.instance.objectNode();
    entity.put("name", name).put("unique_id", deviceId + "_" + key).put("availability_mode", "all");
    ArrayNode availability = entity.putArray("availability");
    availability.addObject().put("topic", topics.availability());
    availability
        .addObject()
        .put("topic", topics.state(device))
        .put("value_template", "{{ 'offline' if value_json.error is defined else 'online' }}");
    String pipeline = topics.pipeline();
    entity
        .putObject("device")
        .put("name", device.equals(pipeline) ? pipeline : pipeline + " " + device)
        .put("manufacturer", "Rhizome")
        .put("model", "Pipeline")
        .putArray("identifiers")
        .add(deviceId);
    entity.putObject("origin").put("name", "Rhizome");
    byTopic.put("homeassistant/%s/%s/%s/config".formatted(platform, deviceId, key), entity);
    return entity;
  }
}
