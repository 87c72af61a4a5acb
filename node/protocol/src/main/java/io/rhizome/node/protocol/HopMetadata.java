// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Metadata;
import io.rhizome.gossip.NodeId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a request forwarded between nodes, sent in the binary header {@value #NAME}.
 *
 * <p>The layout is big-endian, with sizes in bytes. A string is a length byte followed by UTF-8.
 *
 * <pre>
 * format = 1 (1), budgetMicros (8), hopLimit (1), version (8), model (string)
 * visited: count (1), ids (32 each)
 * tenant (string), origin (string), priority (1)
 * target: length, 0 or 32 (1), id
 * alias (string)
 * </pre>
 *
 * <p>Extra bytes from newer nodes are ignored.
 *
 * @param budgetMicros the time until the deadline; relative, because clocks may disagree
 * @param hopLimit the number of hops that the receiver may add
 * @param model the model name, as the sender read it from the request
 * @param version the requested version; 0 for the newest
 * @param visited the nodes so far, from the entry node to the sender
 * @param tenant the tenant determined by the entry node; empty if there is none
 * @param origin the origin region determined by the entry node; empty if unknown
 * @param priority 0 (most urgent) to 255
 * @param target the holder to relay the request to; null if the receiver should run it
 * @param alias the name that the client used if it is a policy alias; otherwise empty
 */
public record HopMetadata(
    long budgetMicros,
    int hopLimit,
    String model,
    long version,
    List<NodeId> visited,
    String tenant,
    String origin,
    int priority,
    @Nullable NodeId target,
    String alias) {
  /** The header's name. */
  public static final String NAME = "rhizome-hop-bin";

  /** The header's gRPC metadata key. */
  public static final Metadata.Key<byte[]> KEY =
      Metadata.Key.of(NAME, Metadata.BINARY_BYTE_MARSHALLER);

  /** The maximum path length, regardless of the hop limit. */
  public static final int MAX_VISITED = 16;

  /**
   * The priority of a request that no client waits for, and that nodes leave out of their
   * statistics.
   */
  public static final int UNCOUNTED = 255;

  private static final byte FORMAT = 1;
  private static final int MAX_NAME_BYTES = 255;
  private static final int FIXED_BYTES = 1 + 8 + 1 + 8 + 1 + 1 + 1 + 1 + 1 + 1 + 1;

  public HopMetadata {
    visited = List.copyOf(visited);
    if (visited.isEmpty() || visited.size() > MAX_VISITED) {
      throw new IllegalArgumentException("1 to 16 visited nodes, not " + visited.size());
    }
    if (hopLimit < 0 || hopLimit > MAX_VISITED) {
      throw new IllegalArgumentException("hop limit must be 0 to 16, not " + hopLimit);
    }
    if (priority < 0 || priority > 255) {
      throw new IllegalArgumentException("priority must be 0 to 255, not " + priority);
    }
    if (budgetMicros < 0 || version < 0) {
      throw new IllegalArgumentException("budget and version must not be negative");
    }
  }

  /** The header's value. */
  public byte[] encode() {
    byte[] name = utf8("model name", model);
    byte[] owner = utf8("tenant", tenant);
    byte[] region = utf8("origin", origin);
    byte[] asked = utf8("alias", alias);
    int bytes =
        FIXED_BYTES
            + name.length
            + visited.size() * NodeId.BYTES
            + owner.length
            + region.length
            + asked.length
            + (target == null ? 0 : NodeId.BYTES);
    ByteBuffer out =
        ByteBuffer.allocate(bytes)
            .put(FORMAT)
            .putLong(budgetMicros)
            .put((byte) hopLimit)
            .putLong(version)
            .put((byte) name.length)
            .put(name)
            .put((byte) visited.size());
    for (NodeId node : visited) {
      out.put(node.bytes());
    }
    out.put((byte) owner.length).put(owner).put((byte) region.length).put(region);
    out.put((byte) priority);
    if (target == null) {
      out.put((byte) 0);
    } else {
      out.put((byte) NodeId.BYTES).put(target.bytes());
    }
    out.put((byte) asked.length).put(asked);
    return out.array();
  }

  private static byte[] utf8(String what, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    if (bytes.length > MAX_NAME_BYTES) {
      throw new IllegalArgumentException(what + " has more than 255 bytes");
    }
    return bytes;
  }

  /** Decodes a header value. Throws {@link MalformedException} if it does not follow the layout. */
  public static HopMetadata decode(byte[] value) throws MalformedException {
    ByteBuffer in = ByteBuffer.wrap(value);
    try {
      byte format = in.get();
      if (format != FORMAT) {
        throw new MalformedException(NAME + ": format " + format + " is not supported");
      }
      long budgetMicros = in.getLong();
      int hopLimit = in.get();
      long version = in.getLong();
      String model = text("model name", in);
      int count = in.get();
      if (count < 0 || count > MAX_VISITED) {
        throw new MalformedException(NAME + ": " + count + " visited nodes");
      }
      List<NodeId> visited = new ArrayList<>(count);
      byte[] id = new byte[NodeId.BYTES];
      for (int i = 0; i < count; i++) {
        in.get(id);
        visited.add(NodeId.of(id));
      }
      String tenant = text("tenant", in);
      String origin = text("origin", in);
      int priority = in.get() & 0xff;
      NodeId target = target(in);
      String alias = text("alias", in);
      return new HopMetadata(
          budgetMicros, hopLimit, model, version, visited, tenant, origin, priority, target, alias);
    } catch (BufferUnderflowException e) {
      throw new MalformedException(NAME + ": its " + value.length + " bytes end within a field", e);
    } catch (IllegalArgumentException e) {
      throw new MalformedException(NAME + ": " + e.getMessage(), e);
    }
  }

  private static @Nullable NodeId target(ByteBuffer in) throws MalformedException {
    int length = in.get();
    if (length == 0) {
      return null;
    }
    if (length != NodeId.BYTES) {
      throw new MalformedException(NAME + ": a target of " + length + " bytes");
    }
    byte[] id = new byte[NodeId.BYTES];
    in.get(id);
    return NodeId.of(id);
  }

  private static String text(String what, ByteBuffer in) throws MalformedException {
    byte[] bytes = new byte[in.get() & 0xff];
    in.get(bytes);
    if (!UnsafeByteOperations.unsafeWrap(bytes).isValidUtf8()) {
      throw new MalformedException(NAME + ": the " + what + " is not UTF-8");
    }
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
