// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ModelCost;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The outcome and load that a node reports after every forwarded request, in the binary trailer
 * {@value #NAME}. Nodes learn each other's load from these reports.
 *
 * <p>The layout is big-endian, with sizes in bytes.
 *
 * <pre>
 * format = 1 (1), outcome (1), inFlight (4), limit (4)
 * queueNanos (8), serviceNanos (8), elapsedNanos (8), retryNanos (8)
 * optional alternative: id (32), inFlight (4), limit (4), queue (8), service (8), age (8)
 * optional router payload: name length (1), name in UTF-8, payload length (1), payload
 * optional time of the model: tag = 77 (1), modelNanos (8)
 * optional timing: tag = 84 (1), the four parts of a RequestTiming in microseconds (4 each), unused (4)
 * optional cost: tag = 67 (1), the four fields of a ModelCost (8 each)
 * </pre>
 *
 * <p>An absent alternative or payload is all zeros if another part follows it. If both are absent
 * and less than 64 bytes follow, the alternative is left out: readers expect one only if 64 bytes
 * remain. Invalid payloads and extra bytes from newer nodes are ignored.
 *
 * @param outcome the request's outcome at the receiver
 * @param inFlight the requests running and queued at the receiver
 * @param limit the receiver's concurrency limit
 * @param queueNanos the expected queue delay of a new request
 * @param serviceNanos the typical run time of a request
 * @param elapsedNanos the time spent at the receiver; the rest of the sender's measurement is
 *     network time
 * @param retryNanos after an overload rejection, the suggested retry delay; 0 if unknown
 * @param alternative after an overload rejection, a holder that may have capacity; null if unknown
 * @param payload the payload from the receiver's router to the sender's, or null
 * @param modelNanos the mean run time of the requested model; -1 if unknown; 0 if the receiver has
 *     run no other model
 * @param timing the parts of an answered unary request's time, or null
 * @param cost the cost of the requested model; null if it is unknown
 */
public record HopReport(
    Outcome outcome,
    int inFlight,
    int limit,
    long queueNanos,
    long serviceNanos,
    long elapsedNanos,
    long retryNanos,
    @Nullable Alternative alternative,
    @Nullable Payload payload,
    long modelNanos,
    @Nullable RequestTiming timing,
    @Nullable ModelCost cost) {
  /** The trailer's name. */
  public static final String NAME = "rhizome-report-bin";

  /** The trailer's gRPC metadata key. */
  public static final Metadata.Key<byte[]> KEY =
      Metadata.Key.of(NAME, Metadata.BINARY_BYTE_MARSHALLER);

  /** The maximum size of a router payload. */
  public static final int MAX_PAYLOAD_BYTES = 64;

  private static final byte FORMAT = 1;
  private static final int SIZE = 1 + 1 + 4 + 4 + 8 + 8 + 8 + 8;
  private static final int ALTERNATIVE_SIZE = NodeId.BYTES + 4 + 4 + 8 + 8 + 8;
  private static final int EMPTY_PAYLOAD_SIZE = 2;
  private static final byte MODEL_TAG = 77;
  private static final int MODEL_SIZE = 1 + 8;
  private static final byte TIMING_TAG = 84;
  private static final int TIMING_SIZE = 1 + RequestTiming.ENCODED_BYTES;
  private static final byte COST_TAG = 67;
  private static final int COST_SIZE = 1 + 4 * 8;
  private static final NodeId NO_NODE = NodeId.of(new byte[NodeId.BYTES]);

  /**
   * Another holder and its last reported load.
   *
   * @param ageNanos the age of that report
   */
  public record Alternative(
      NodeId node, int inFlight, int limit, long queueNanos, long serviceNanos, long ageNanos) {}

  /**
   * A payload exchanged between routers of the same name.
   *
   * @param router the router's name, at most 255 bytes
   * @param bytes 1 to 64 bytes, opaque to nodes
   */
  public record Payload(String router, ByteString bytes) {
    public Payload {
      if (bytes.isEmpty() || bytes.size() > MAX_PAYLOAD_BYTES) {
        throw new IllegalArgumentException(
            "a router payload must have 1 to 64 bytes, not " + bytes.size());
      }
    }

    /** Wraps received bytes. Returns null if their size is invalid. */
    public static @Nullable Payload of(String router, ByteString bytes) {
      return bytes.isEmpty() || bytes.size() > MAX_PAYLOAD_BYTES
          ? null
          : new Payload(router, bytes);
    }
  }

  /** Creates a report without an alternative or a router payload. */
  public HopReport(
      Outcome outcome,
      int inFlight,
      int limit,
      long queueNanos,
      long serviceNanos,
      long elapsedNanos,
      long retryNanos) {
    this(
        outcome,
        inFlight,
        limit,
        queueNanos,
        serviceNanos,
        elapsedNanos,
        retryNanos,
        null,
        null,
        0);
  }

  /** Creates a report without a timing. */
  public HopReport(
      Outcome outcome,
      int inFlight,
      int limit,
      long queueNanos,
      long serviceNanos,
      long elapsedNanos,
      long retryNanos,
      @Nullable Alternative alternative,
      @Nullable Payload payload,
      long modelNanos) {
    this(
        outcome,
        inFlight,
        limit,
        queueNanos,
        serviceNanos,
        elapsedNanos,
        retryNanos,
        alternative,
        payload,
        modelNanos,
        null,
        null);
  }

  /** Returns a copy with the given timing. */
  public HopReport withTiming(@Nullable RequestTiming parts) {
    return new HopReport(
        outcome,
        inFlight,
        limit,
        queueNanos,
        serviceNanos,
        elapsedNanos,
        retryNanos,
        alternative,
        payload,
        modelNanos,
        parts,
        cost);
  }

  /** Returns a copy with the given alternative. */
  public HopReport with(@Nullable Alternative other) {
    return new HopReport(
        outcome,
        inFlight,
        limit,
        queueNanos,
        serviceNanos,
        elapsedNanos,
        retryNanos,
        other,
        payload,
        modelNanos,
        timing,
        cost);
  }

  /** Returns a copy with the given router payload, or this report if that is null. */
  public HopReport withPayload(@Nullable Payload payload) {
    return payload == null
        ? this
        : new HopReport(
            outcome,
            inFlight,
            limit,
            queueNanos,
            serviceNanos,
            elapsedNanos,
            retryNanos,
            alternative,
            payload,
            modelNanos,
            timing,
            cost);
  }

  /** The outcome of a request at a peer. */
  public enum Outcome {
    /** The request succeeded. */
    ANSWERED(0),
    /** Rejected before execution because of overload. */
    OVERLOADED(1),
    /** Rejected before execution for another reason, such as a missing model. */
    REFUSED(2),
    /** Failed in a way that would be the same anywhere: bad input, or the model failed on it. */
    FINAL(3),
    /** The deadline passed. */
    EXPIRED(4),
    /** The request was cancelled. */
    CANCELLED(5),
    /** The peer relayed the request and got no response. The request may have run. */
    BROKEN(6);

    private final int code;

    Outcome(int code) {
      this.code = code;
    }

    private static Outcome of(int code) throws MalformedException {
      for (Outcome outcome : values()) {
        if (outcome.code == code) {
          return outcome;
        }
      }
      throw new MalformedException(NAME + ": outcome " + code + " is not supported");
    }
  }

  /** The trailer's value. */
  public byte[] encode() {
    Alternative other = alternative;

    byte[] name = payload == null ? null : payload.router.getBytes(StandardCharsets.UTF_8);
    int payloadSize =
        EMPTY_PAYLOAD_SIZE
            + (payload == null || name == null ? 0 : name.length + payload.bytes.size());
    int taggedSize =
        (modelNanos == 0 ? 0 : MODEL_SIZE)
            + (timing == null ? 0 : TIMING_SIZE)
            + (cost == null ? 0 : COST_SIZE);
    int tailSize = payload == null && taggedSize == 0 ? 0 : payloadSize + taggedSize;
    ByteBuffer out =
        ByteBuffer.allocate(
                SIZE
                    + (other == null && payload == null && tailSize < ALTERNATIVE_SIZE
                        ? 0
                        : ALTERNATIVE_SIZE)
                    + tailSize)
            .put(FORMAT)
            .put((byte) outcome.code)
            .putInt(inFlight)
            .putInt(limit)
            .putLong(queueNanos)
            .putLong(serviceNanos)
            .putLong(elapsedNanos)
            .putLong(retryNanos);
    if (other != null) {
      out.put(other.node.bytes())
          .putInt(other.inFlight)
          .putInt(other.limit)
          .putLong(other.queueNanos)
          .putLong(other.serviceNanos)
          .putLong(other.ageNanos);
    }
    if (payload != null && name != null) {
      out.position(SIZE + ALTERNATIVE_SIZE)
          .put((byte) name.length)
          .put(name)
          .put((byte) payload.bytes.size())
          .put(payload.bytes.asReadOnlyByteBuffer());
    }
    out.position(out.capacity() - taggedSize);
    if (modelNanos != 0) {
      out.put(MODEL_TAG).putLong(modelNanos);
    }
    if (timing != null) {
      timing.encode(out.put(TIMING_TAG));
    }
    if (cost != null) {
      out.put(COST_TAG)
          .putLong(cost.getFixedNanos())
          .putLong(cost.getNanosPerWork())
          .putLong(cost.getIdleNanos())
          .putLong(cost.getSkippedQueueNanos());
    }
    return out.array();
  }

  /**
   * Decodes a trailer value. Throws {@link MalformedException} if it does not follow the layout.
   */
  public static HopReport decode(byte[] value) throws MalformedException {
    if (value.length < SIZE || value[0] != FORMAT) {
      throw new MalformedException(NAME + ": " + value.length + " bytes of an unknown format");
    }
    ByteBuffer in = ByteBuffer.wrap(value, 1, value.length - 1);
    return new HopReport(
        Outcome.of(in.get()),
        Math.max(0, in.getInt()),
        Math.max(1, in.getInt()),
        Math.max(0, in.getLong()),
        Math.max(0, in.getLong()),
        Math.max(0, in.getLong()),
        Math.max(0, in.getLong()),
        in.remaining() >= ALTERNATIVE_SIZE ? alternative(in) : null,
        in.hasRemaining() ? payload(in) : null,
        skipTag(in, MODEL_TAG, MODEL_SIZE) ? Math.max(-1, in.getLong()) : 0,
        skipTag(in, TIMING_TAG, TIMING_SIZE) ? RequestTiming.decode(in) : null,
        skipTag(in, COST_TAG, COST_SIZE) ? cost(in) : null);
  }

  private static ModelCost cost(ByteBuffer in) {
    return ModelCost.newBuilder()
        .setFixedNanos(in.getLong())
        .setNanosPerWork(in.getLong())
        .setIdleNanos(in.getLong())
        .setSkippedQueueNanos(in.getLong())
        .build();
  }

  /** Consumes the next byte if it is the tag of a complete part. */
  private static boolean skipTag(ByteBuffer in, byte tag, int partSize) {
    boolean found = in.remaining() >= partSize && in.get(in.position()) == tag;
    if (found) {
      in.get();
    }
    return found;
  }

  private static @Nullable Alternative alternative(ByteBuffer in) {
    byte[] id = new byte[NodeId.BYTES];
    in.get(id);
    NodeId node = NodeId.of(id);
    Alternative other =
        new Alternative(
            node,
            Math.max(0, in.getInt()),
            Math.max(1, in.getInt()),
            Math.max(0, in.getLong()),
            Math.max(0, in.getLong()),
            Math.max(0, in.getLong()));
    return node.equals(NO_NODE) ? null : other;
  }

  private static @Nullable Payload payload(ByteBuffer in) {
    ByteString router = readLengthPrefixed(in);
    ByteString bytes = router == null ? null : readLengthPrefixed(in);
    return router == null || bytes == null || !router.isValidUtf8()
        ? null
        : Payload.of(router.toStringUtf8(), bytes);
  }

  /** Reads length-prefixed bytes. Returns null if they are truncated. */
  private static @Nullable ByteString readLengthPrefixed(ByteBuffer in) {
    int length = in.hasRemaining() ? in.get() & 0xff : Integer.MAX_VALUE;
    return length > in.remaining() ? null : ByteString.copyFrom(in, length);
  }
}
