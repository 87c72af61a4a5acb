// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.pipelines.mqtt.Publication;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.policy.resources.SinkTopics;
import io.rhizome.store.Digest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a broker is to retain for one sink, and the part of it that the broker lacks. Only the
 * newest value of a topic counts, so a broker that was away gets the present, not a backlog. It has
 * no IO. Not thread-safe.
 */
final class RetainedTopics {
  /** The device that was heard least recently is forgotten beyond this many. */
  static final int MAX_DEVICES = 16_384;

  /** Bounds the snapshots that wait for a broker that is away or slow. */
  private static final int MAX_SNAPSHOTS = 4;

  private static final int DEVICES_IN_BATCH = 20;
  private static final int HASH_BYTES = 8;

  private final String identity;
  private final PipelineSpec pipeline;
  private final PipelineSpec.Sink sink;
  private final SinkTopics topics;
  private final Map<String, Device> devices = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<String, Device> unsent = new LinkedHashMap<>();
  private final Map<String, byte[]> snapshots = new LinkedHashMap<>();

  /** The removed devices whose topics the broker still has. */
  private final Set<String> removed = new LinkedHashSet<>();

  private boolean online;

  /** The availability that was sent on this connection; null if none was. */
  private @Nullable Boolean sentOnline;

  private static final class Device {
    String state = "";
    boolean announced;
  }

  /** Creates the topics of an MQTT sink, whose pipeline's {@code identity} is unique everywhere. */
  RetainedTopics(String identity, PipelineSpec pipeline, PipelineSpec.Sink sink) {
    this.identity = identity;
    this.pipeline = pipeline;
    this.sink = sink;
    topics = SinkTopics.of(pipeline, (PipelineSpec.Topic) sink.destination());
  }

  /**
   * The same at every owner. So the broker ends the connection of the last owner, and publishes its
   * will, before it accepts anything from the next.
   */
  String clientId() {
    return brokerOf(sink)
        .client()
        .stateId()
        .orElse("rhizome" + hash("state " + topics.availability()));
  }

  private String hash(String text) {
    byte[] digest = Digest.newSha256().digest(bytes(identity + "\n" + text));
    return HexFormat.of().formatHex(digest, 0, HASH_BYTES);
  }

  Publication availability(boolean available) {
    return new Publication(topics.availability(), bytes(available ? "online" : "offline"), true);
  }

  void setOnline(boolean now) {
    online = now;
  }

  /** Sets the state of the device that sends to a topic of the source. */
  void setState(String sourceTopic, String state) {
    String name = topics.deviceOf(sourceTopic);
    removed.remove(name);
    Device device = devices.computeIfAbsent(name, first -> new Device());
    if (!device.state.equals(state)) {
      device.state = state;
      unsent.put(name, device);
    }
    if (devices.size() > MAX_DEVICES) {
      String oldest = devices.keySet().iterator().next();
      devices.remove(oldest);
      unsent.remove(oldest);
    }
  }

  /**
   * Clears a device's topics, also those of an earlier owner. It is not repeated after a failure.
   */
  void removeDevice(String sourceTopic) {
    String name = topics.deviceOf(sourceTopic);
    devices.remove(name);
    unsent.remove(name);
    snapshots.remove(name);
    if (removed.size() < MAX_DEVICES) {
      removed.add(name);
    }
  }

  /** Sets the image that Home Assistant shows. It is sent once, and not again after a failure. */
  void setSnapshot(String sourceTopic, byte[] image) {
    if (showsSnapshots()) {
      snapshots.put(topics.deviceOf(sourceTopic), image);
      if (snapshots.size() > MAX_SNAPSHOTS) {
        snapshots.remove(snapshots.keySet().iterator().next());
      }
    }
  }

  boolean showsSnapshots() {
    return sink.homeAssistant() && sink.snapshot();
  }

  /** Sends everything again, because the broker may have restarted without its data. */
  void onConnected() {
    devices.values().forEach(device -> device.announced = false);
    unsent.putAll(devices);
    sentOnline = null;
  }

  boolean hasNews() {
    return !unsent.isEmpty()
        || !removed.isEmpty()
        || !snapshots.isEmpty()
        || sentOnline == null
        || sentOnline != online;
  }

  /**
   * Returns the next messages. A state goes first, so that its entities never read an older one.
   */
  List<Publication> takeNews() {
    List<Publication> news = new ArrayList<>();
    Iterator<Map.Entry<String, Device>> waiting = unsent.entrySet().iterator();
    for (int i = 0; i < DEVICES_IN_BATCH && waiting.hasNext(); i++) {
      Map.Entry<String, Device> next = waiting.next();
      Device device = next.getValue();
      news.add(new Publication(topics.state(next.getKey()), bytes(device.state), true));
      if (!device.announced) {
        news.addAll(discovery(next.getKey()));
        device.announced = true;
      }
      waiting.remove();
    }
    for (String name : removed.stream().limit(DEVICES_IN_BATCH).toList()) {
      topicsOfDevice(name).forEach(topic -> news.add(removalOf(topic)));
      removed.remove(name);
    }
    if (sentOnline == null || sentOnline != online) {
      news.add(availability(online));
      sentOnline = online;
    }
    return news;
  }

  /** Returns the images that wait. They go after the states that they belong to. */
  List<Publication> takeSnapshots() {
    List<Publication> news = new ArrayList<>();
    snapshots.forEach(
        (name, image) -> news.add(new Publication(topics.snapshot(name), image, true)));
    snapshots.clear();
    return news;
  }

  private List<Publication> discovery(String device) {
    if (!sink.homeAssistant()) {
      return List.of();
    }
    String deviceId = "rhizome_" + hash(device);
    return HomeAssistantDiscovery.of(pipeline, showsSnapshots(), topics, device, deviceId)
        .entrySet()
        .stream()
        .map(entity -> new Publication(entity.getKey(), bytes(entity.getValue().toString()), true))
        .toList();
  }

  /**
   * Returns the empty messages that remove the topics which a changed pipeline no longer has.
   *
   * @param next null if the pipeline was deleted
   */
  List<Publication> removals(@Nullable PipelineSpec next) {
    Set<String> known = new LinkedHashSet<>(devices.keySet());
    if (!topics.hasDevices()) {
      known.add(pipeline.name());
    }
    Set<String> gone = topicsOf(known);
    if (next != null) {
      next.sinks().stream()
          .filter(other -> other.retain() && brokerOf(other).url().equals(brokerOf(sink).url()))
          .forEach(
              other -> gone.removeAll(new RetainedTopics(identity, next, other).topicsOf(known)));
    }
    return gone.stream().map(RetainedTopics::removalOf).toList();
  }

  private static Publication removalOf(String topic) {
    return new Publication(topic, new byte[0], true);
  }

  static PipelineSpec.Broker brokerOf(PipelineSpec.Sink sink) {
    return ((PipelineSpec.Topic) sink.destination()).broker();
  }

  private Set<String> topicsOf(Set<String> known) {
    Set<String> all = new LinkedHashSet<>();
    known.forEach(device -> all.addAll(topicsOfDevice(device)));
    all.add(topics.availability());
    return all;
  }

  private List<String> topicsOfDevice(String device) {
    List<String> all = new ArrayList<>();
    discovery(device).forEach(entity -> all.add(entity.topic()));
    all.add(topics.state(device));
    if (showsSnapshots()) {
      all.add(topics.snapshot(device));
    }
    return all;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
