// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.grpc.Metadata;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a request's time until its answer began.
 *
 * <p>Each layer measures one duration on its own clock, and adds what the layers below it have not
 * explained to one part. For example, a node that waited 9 ms for a peer that reports 7 ms adds 2
 * ms of network. So the parts add up, and no two clocks need to agree.
 *
 * @param networkNanos the transfer of the request and the answer
 * @param queueNanos the wait for a worker or an engine, for the model to load, and for attempts
 *     that failed
 * @param preparationNanos the work around the model, such as parsing, tokenizing and decoding
 *     images
 * @param modelNanos the run of the model
 */
public record RequestTiming(
    long networkNanos, long queueNanos, long preparationNanos, long modelNanos) {
  public static final RequestTiming ZERO = new RequestTiming(0, 0, 0, 0);

  /** The name of the HTTP header. */
  public static final String HEADER = "server-timing";

  /** The gRPC trailer with the same text as the header. */
  public static final Metadata.Key<String> TRAILER =
      Metadata.Key.of(HEADER, Metadata.ASCII_STRING_MARSHALLER);

  /** A gRPC client sets this metadata to {@code true} to get the {@link #TRAILER}. */
  public static final Metadata.Key<String> WANTED =
      Metadata.Key.of("rhizome-timing", Metadata.ASCII_STRING_MARSHALLER);

  /** The four parts are followed by an unused word. */
  static final int ENCODED_BYTES = 5 * Integer.BYTES;

  private static final List<String> NAMES = List.of("network", "queue", "preparation", "model");
  private static final String DURATION = ";dur=";
  private static final int MAX_HEADER_LENGTH = 512;

  /** A part is cut at 71 minutes, so that its microseconds fit 32 bits. */
  private static final long MAX_NANOS = 0xffff_ffffL * 1_000;

  public RequestTiming {
    networkNanos = bounded(networkNanos);
    queueNanos = bounded(queueNanos);
    preparationNanos = bounded(preparationNanos);
    modelNanos = bounded(modelNanos);
  }

  private static long bounded(long nanos) {
    return Math.max(0, Math.min(nanos, MAX_NANOS));
  }

  public static RequestTiming ofModel(long nanos) {
    return new RequestTiming(0, 0, 0, nanos);
  }

  public long totalNanos() {
    return networkNanos + queueNanos + preparationNanos + modelNanos;
  }

  public RequestTiming plus(RequestTiming other) {
    return new RequestTiming(
        networkNanos + other.networkNanos,
        queueNanos + other.queueNanos,
        preparationNanos + other.preparationNanos,
        modelNanos + other.modelNanos);
  }

  /** Counts the unexplained rest of a duration as network time. */
  public RequestTiming withRestAsNetwork(long elapsedNanos) {
    return plus(new RequestTiming(elapsedNanos - totalNanos(), 0, 0, 0));
  }

  /** Counts the unexplained rest of a duration as queue time. */
  public RequestTiming withRestAsQueue(long elapsedNanos) {
    return plus(new RequestTiming(0, elapsedNanos - totalNanos(), 0, 0));
  }

  /** Counts the unexplained rest of a duration as preparation. */
  public RequestTiming withRestAsPreparation(long elapsedNanos) {
    return plus(new RequestTiming(0, 0, elapsedNanos - totalNanos(), 0));
  }

  private long[] parts() {
    return new long[] {networkNanos, queueNanos, preparationNanos, modelNanos};
  }

  /** Returns the header's value, in milliseconds. */
  public String header() {
    StringBuilder text = new StringBuilder(96);
    long[] parts = parts();
    for (int i = 0; i < parts.length; i++) {
      String name = NAMES.get(i);
      long micros = parts[i] / 1_000;
      text.append(i == 0 ? "" : ", ").append(name).append(DURATION).append(micros / 1_000);
      text.append('.').append(micros / 100 % 10).append(micros / 10 % 10).append(micros % 10);
    }
    return text.toString();
  }

  /** Returns a copy of response headers that has this timing in place of any other. */
  public Map<String, String> addTo(Map<String, String> headers) {
    Map<String, String> all = new HashMap<>(headers);
    all.put(HEADER, header());
    return all;
  }

  /** Returns the timing in response headers, or {@link #ZERO}. */
  public static RequestTiming in(Map<String, String> headers) {
    return Objects.requireNonNullElse(parse(headers.get(HEADER)), ZERO);
  }

  /** Reads a {@link #header}, and skips unknown parts. Returns null for any other text. */
  public static @Nullable RequestTiming parse(@Nullable String header) {
    if (header == null || header.length() > MAX_HEADER_LENGTH || !header.startsWith(NAMES.get(0))) {
      return null;
    }
    long[] parts = new long[NAMES.size()];
    for (String metric : header.split(",", -1)) {
      int nameEnd = metric.indexOf(DURATION);
      int index = nameEnd < 0 ? -1 : NAMES.indexOf(metric.substring(0, nameEnd).strip());
      if (index >= 0) {
        try {
          parts[index] =
              Math.round(Double.parseDouble(metric.substring(nameEnd + DURATION.length())) * 1e6);
        } catch (NumberFormatException e) {
          return null;
        }
      }
    }
    return new RequestTiming(parts[0], parts[1], parts[2], parts[3]);
  }

  void encode(ByteBuffer out) {
    for (long nanos : parts()) {
      out.putInt((int) (nanos / 1_000));
    }
    out.putInt(0);
  }

  static RequestTiming decode(ByteBuffer in) {
    RequestTiming timing = new RequestTiming(nanos(in), nanos(in), nanos(in), nanos(in));
    in.position(in.position() + Integer.BYTES);
    return timing;
  }

  private static long nanos(ByteBuffer in) {
    return Integer.toUnsignedLong(in.getInt()) * 1_000;
  }
}
