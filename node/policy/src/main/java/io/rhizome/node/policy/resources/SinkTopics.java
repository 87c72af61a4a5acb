// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import java.util.ArrayList;
import java.util.List;

/**
 * The topics of an MQTT sink. With the source {@code motors/+/vibration} and the template {@code
 * scores/{device}}, a message of motor 7 leads to {@code scores/7} and {@code scores/7/state}, and
 * all motors share {@code scores/availability}.
 *
 * @param template the sink's {@code topic}
 * @param filter the topic filter of the source; empty for a video
 */
public record SinkTopics(String pipeline, String template, String filter) {
  static final String DEVICE = "{device}";

  /** Bounds the part of a topic that a device chooses. */
  private static final int MAX_DEVICE_CHARS = 256;

  public static SinkTopics of(PipelineSpec pipeline, PipelineSpec.Topic sink) {
    return new SinkTopics(
        pipeline.name(),
        sink.topic(),
        pipeline.source() instanceof PipelineSpec.Subscription source ? source.topic() : "");
  }

  /** True if the source has many devices, which its wildcards tell apart. */
  public boolean hasDevices() {
    return filter.contains("+") || filter.contains("#");
  }

  /** True if the topic of a result depends on its device. */
  public boolean isPerDevice() {
    return hasDevices() && template.contains(DEVICE);
  }

  /**
   * Names the device of a message: the levels of its topic that the wildcards matched. If there are
   * none, as for a camera, the device has the pipeline's name.
   */
  public String deviceOf(String topic) {
    List<String> wanted = MqttTopics.levels(filter);
    List<String> given = MqttTopics.levels(topic);
    List<String> matched = new ArrayList<>();
    for (int i = 0; i < Math.min(wanted.size(), given.size()); i++) {
      if (wanted.get(i).equals("+")) {
        matched.add(given.get(i));
      } else if (wanted.get(i).equals("#")) {
        matched.addAll(given.subList(i, given.size()));
      }
    }
    String device = String.join("/", matched);
    return device.isEmpty()
        ? pipeline
        : device.substring(0, Math.min(device.length(), MAX_DEVICE_CHARS));
  }

  public String results(String device) {
    return template.replace(DEVICE, device);
  }

  public String state(String device) {
    return results(device) + "/state";
  }

  public String snapshot(String device) {
    return results(device) + "/snapshot";
  }

  /**
   * The one topic that says whether the pipeline runs. It has all levels that the devices share, so
   * {@code plant/{device}/heat} and {@code plant/{device}/noise} each have their own.
   */
  public String availability() {
    List<String> levels = new ArrayList<>(MqttTopics.levels(template));
    if (hasDevices()) {
      levels.removeIf(level -> level.contains(DEVICE));
    }
    levels.add("availability");
    return String.join("/", levels).replace(DEVICE, pipeline);
  }

  /** Lists the topics of one device, with {@code +} for each level that a device may choose. */
  List<String> samples(boolean retains) {
    String device = deviceOf(filter.replace('#', '+'));
    return retains
        ? List.of(results(device), state(device), snapshot(device), availability())
        : List.of(results(device));
  }
}
