// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.paths;

import io.rhizome.gossip.NodeId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The neighbours that a member announces. The list is one of its labels, so it is signed. The label
 * is Base64 of one byte of flags and eight bytes for each link.
 *
 * @param need the reason for which the member asks others for their lists
 * @param partial true if it has more neighbours than fit, and so accepts links that others list
 */
public record LinkList(Need need, boolean partial, List<Link> links) {
  public static final String LABEL = "mesh-links";

  /** Keeps the label to 258 bytes, of the 700 that all labels share. */
  public static final int MAX_LINKS = 24;

  private static final int NEED_MASK = 3;
  private static final int PARTIAL_FLAG = 4;
  private static final int METERED_FLAG = 0x8000;
  private static final int DELAY_MASK = 0x7fff;
  private static final long DELAY_UNIT_NANOS = 250_000;
  private static final List<Need> NEEDS = List.of(Need.values());

  /** The reasons to ask for lists. Each includes those before it. */
  public enum Need {
    NONE,
    /** A path around a slow link is clearly faster. Near members answer. */
    SPEED,
    /** A near member is alive, but out of direct reach. Near members answer. */
    NEAR,
    /** The same holds for a member across a metered link. All members answer. */
    ALL;

    /** True if some members do not reach each other. */
    public boolean isSparse() {
      return this == NEAR || this == ALL;
    }
  }

  /**
   * A link to a neighbour.
   *
   * @param key the {@link #keyOf key} of the neighbour
   * @param delayNanos the round trip, with the mean wait for lost packets
   */
  public record Link(long key, long delayNanos, boolean metered) {}

  public LinkList {
    links = List.copyOf(links);
  }

  /** Returns the first six bytes of an id. Keys have the same order as ids. */
  public static long keyOf(NodeId id) {
    return id.prefix() >>> Short.SIZE;
  }

  /** Returns the link to the neighbour with this key, or null. */
  public @Nullable Link find(long key) {
    for (Link link : links) {
      if (link.key() == key) {
        return link;
      }
    }
    return null;
  }

  /**
   * Returns the label's value, with as many links as fit in {@code maxBytes}, which is 2 or more.
   */
  public String encode(int maxBytes) {
    int count = Math.min(links.size(), (maxBytes * 3 / 4 - 1) / Long.BYTES);
    ByteBuffer out = ByteBuffer.allocate(1 + count * Long.BYTES);
    out.put((byte) (NEEDS.indexOf(need) | (partial || count < links.size() ? PARTIAL_FLAG : 0)));
    for (Link link : links.subList(0, count)) {
      long delay = Math.min(DELAY_MASK, link.delayNanos() / DELAY_UNIT_NANOS);
      out.putLong((link.key() << Short.SIZE) | (link.metered() ? METERED_FLAG : 0) | delay);
    }
    return Base64.getEncoder().withoutPadding().encodeToString(out.array());
  }

  /** Reads a label's value; null if it is missing or malformed. */
  public static @Nullable LinkList decode(@Nullable String label) {
    if (label == null) {
      return null;
    }
    ByteBuffer in;
    try {
      in = ByteBuffer.wrap(Base64.getDecoder().decode(label));
    } catch (IllegalArgumentException e) {
      return null;
    }
    if (in.remaining() % Long.BYTES != 1 || in.remaining() / Long.BYTES > MAX_LINKS) {
      return null;
    }
    int flags = in.get();
    List<Link> links = new ArrayList<>();
    while (in.hasRemaining()) {
      long bits = in.getLong();
      links.add(
          new Link(
              bits >>> Short.SIZE,
              (bits & DELAY_MASK) * DELAY_UNIT_NANOS,
              (bits & METERED_FLAG) != 0));
    }
    return new LinkList(NEEDS.get(flags & NEED_MASK), (flags & PARTIAL_FLAG) != 0, links);
  }
}
