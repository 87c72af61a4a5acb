// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.mesh.v1.PipelineDevices;
import io.rhizome.mesh.v1.PipelineDevices.State;
import io.rhizome.node.pipelines.steps.PayloadFields.Fit;
import io.rhizome.node.policy.resources.PipelineSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The health of each device of a pipeline: a topic, or its one camera, whose topic is empty. It has
 * no clock and no IO. Thread-safe.
 *
 * <pre>
 * WELL    -- a message gets an error, or three frames do --> FAILING
 * any     -- no message for twice expectEvery -------------> SILENT
 * any     -- the camera cannot be read --------------------> DOWN
 * any     -- an input gets a result -----------------------> WELL
 * </pre>
 *
 * <p>Each change is an event at the sinks. The caller asks for the change, publishes it, and only
 * then records it, so an interruption repeats an event and loses none.
 *
 * <p>Under a wildcard, a topic becomes a device with its first reading, usable or not. Silence
 * counts only the time in which the pipeline could have heard the device.
 */
final class DeviceHealth {
  /** A device is a problem after this many errors in a row. */
  static final int FAILURES_OF_A_FAULT = 3;

  /** Further devices get their results and errors, but are not watched. */
  static final int MAX_DEVICES = 8_192;

  private static final int MAX_TOPIC_CHARS = 512 << 10;

  /** A device is forgotten if it has sent nothing for this much longer than it may. */
  private static final long FORGET_NANOS = TimeUnit.DAYS.toNanos(7);

  /** Stands for a camera, and for all topics of a wildcard until one has had a reading. */
  static final String WHOLE_SOURCE = "";

  /** A device that is not well. */
  record Fault(String topic, State state) {}

  private static final class Device {
    State state = State.WELL;
    int failures;
    long heardNanos;
  }

  private final String source;
  private final boolean wildcard;
  private final int failuresOfAnEvent;
  private final @Nullable Duration silence;
  private final String firstTopic;
  private final Map<String, Device> devices = new TreeMap<>();

  /** The time for which the pipeline has listened. */
  private long nowNanos;

  /** The time at which it last began to listen. Messages before that may have been lost. */
  private long resumedNanos;

  private int topicChars;
  private long changes;

  DeviceHealth(PipelineSpec.Origin origin) {
    source = origin.address();
    failuresOfAnEvent = origin.isLive() ? FAILURES_OF_A_FAULT : 1;
    if (origin instanceof PipelineSpec.Subscription topics) {
      wildcard = topics.hasWildcard();
      silence = topics.expectEvery() == null ? null : topics.expectEvery().multipliedBy(2);
      firstTopic = wildcard ? WHOLE_SOURCE : topics.topic();
    } else {
      wildcard = false;
      silence = null;
      firstTopic = WHOLE_SOURCE;
    }
    adopt(PipelineDevices.newBuilder().setSource(source).build());
  }

  /** The silence after which a device is a fault; empty if there is no such limit. */
  Optional<Duration> silence() {
    return Optional.ofNullable(silence);
  }

  /** Judges a refused message. That of a known device is always its fault. */
  synchronized Fit judge(String topic, Fit fit) {
    return wildcard && !devices.containsKey(topic) ? fit : Fit.FAULTY;
  }

  /** True if the device's next result tells the sinks that a fault has ended. */
  synchronized boolean isFaulty(String topic) {
    Device device = devices.getOrDefault(topic, devices.get(WHOLE_SOURCE));
    return device != null && device.state != State.WELL;
  }

  /** True if the device's next error is an event. */
  synchronized boolean beginsToFail(String topic) {
    Device device = devices.get(topic);
    return device == null
        ? hasRoomFor(topic)
        : device.state != State.FAILING && device.failures + 1 >= failuresOfAnEvent;
  }

  synchronized void onResult(String topic) {
    Device device = hear(topic);
    set(device, State.WELL, 0);
  }

  synchronized void onError(String topic) {
    Device device = hear(topic);
    int failures = Math.min(FAILURES_OF_A_FAULT, device.failures + 1);
    set(device, failures >= failuresOfAnEvent ? State.FAILING : device.state, failures);
  }

  /** Takes a stored reading, which shows that the device exists, but not that it is alive. */
  synchronized void onRetained(String topic) {
    if (!devices.containsKey(topic)) {
      var _ = hear(topic);
    }
  }

  /** Records an event that no input caused. */
  synchronized void onReported(Fault fault) {
    Device device = devices.get(fault.topic());
    if (device != null) {
      set(device, fault.state(), 0);
    }
  }

  synchronized boolean knows(String topic) {
    return devices.containsKey(topic);
  }

  synchronized void forget(String topic) {
    if (devices.remove(topic) != null) {
      topicChars -= topic.length();
      changes++;
    }
  }

  /** Returns the device of a topic. Beyond the limits, it is one that is not kept. */
  private Device hear(String topic) {
    Device device = devices.get(topic);
    if (device == null) {
      device = new Device();
      if (hasRoomFor(topic)) {
        forget(WHOLE_SOURCE);
        devices.put(topic, device);
        topicChars += topic.length();
        changes++;
      }
    }
    device.heardNanos = nowNanos;
    return device;
  }

  private boolean hasRoomFor(String topic) {
    return devices.size() < MAX_DEVICES && topicChars + topic.length() <= MAX_TOPIC_CHARS;
  }

  private void set(Device device, State state, int failures) {
    changes += device.state == state && device.failures == failures ? 0 : 1;
    device.state = state;
    device.failures = failures;
  }

  /** Notes that the source has connected. Each device gets its whole time again. */
  synchronized void onResumed() {
    resumedNanos = nowNanos;
  }

  /** Lets time pass in which the pipeline listened. */
  synchronized void onListened(long nanos) {
    nowNanos += nanos;
    if (wildcard) {
      devices.entrySet().stream()
          .filter(one ->
              !one.getKey().isEmpty()
                  && nowNanos - one.getValue().heardNanos - FORGET_NANOS > silenceNanos())
          .map(Map.Entry::getKey)
          .toList()
          .forEach(this::forget);
    }
  }

  private long silenceNanos() {
    return silence == null ? 0 : TimeUnit.NANOSECONDS.convert(silence);
  }

  /** Returns the devices whose silence the sinks have not heard of. */
  synchronized List<Fault> newlySilent() {
    return silence == null
        ? List.of()
        : devices.entrySet().stream()
            .filter(one -> one.getValue().state != State.SILENT)
            .filter(one ->
                nowNanos - Math.max(resumedNanos, one.getValue().heardNanos) > silenceNanos())
            .map(one -> new Fault(one.getKey(), State.SILENT))
            .toList();
  }

  synchronized boolean isDown() {
    Device camera = devices.get(WHOLE_SOURCE);
    return camera != null && camera.state == State.DOWN;
  }

  synchronized boolean hasDevices() {
    return !devices.isEmpty() && !devices.containsKey(WHOLE_SOURCE);
  }

  synchronized boolean hasWellDevice() {
    return hasDevices() && devices.values().stream().anyMatch(device -> device.state == State.WELL);
  }

  /** Returns the devices that are a problem, in the order of their topics. */
  synchronized List<Fault> faults() {
    return devices.entrySet().stream()
        .filter(one ->
            one.getValue().state == State.SILENT || one.getValue().failures == FAILURES_OF_A_FAULT)
        .map(one -> new Fault(one.getKey(), one.getValue().state))
        .toList();
  }

  /** Counts the changes of {@link #notes}. */
  synchronized long changes() {
    return changes;
  }

  synchronized PipelineDevices notes() {
    PipelineDevices.Builder notes = PipelineDevices.newBuilder().setSource(source);
    devices.forEach((topic, device) ->
        notes
            .addDevicesBuilder()
            .setTopic(topic)
            .setState(device.state)
            .setFailures(device.failures));
    return notes.build();
  }

  /** Replaces the devices with those of another owner, unless they are of another source. */
  synchronized void adopt(PipelineDevices notes) {
    if (!notes.getSource().equals(source)) {
      return;
    }
    devices.clear();
    topicChars = 0;
    for (PipelineDevices.Device one : notes.getDevicesList()) {
      // The document may have lost its expectEvery since, and a later release may know more states.
      boolean obsolete =
          one.getState() == State.UNRECOGNIZED
              || (one.getState() == State.SILENT && silence == null);
      set(hear(one.getTopic()), obsolete ? State.WELL : one.getState(), one.getFailures());
    }
    if (devices.isEmpty()) {
      var _ = hear(firstTopic);
    }
  }
}
