// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.grpc.Metadata;
import io.rhizome.gossip.NodeId;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Makes the ids of requests at one node. An id is {@code req_}, the first 8 characters of the
 * node's id, and 16 random digits. A command therefore knows which node to ask for a request.
 * Thread-safe.
 */
public final class RequestIds {
  /** The header of an answer, and of a request whose client has chosen the id. */
  public static final String HEADER = "x-request-id";

  public static final Metadata.Key<String> KEY =
      Metadata.Key.of(HEADER, Metadata.ASCII_STRING_MARSHALLER);

  private static final String PREFIX = "req_";
  private static final int NODE_CHARACTERS = 8;
  private static final Pattern OWN = Pattern.compile(PREFIX + "[a-z2-7]{8}[0-9a-f]{16}");

  /** Ids appear in logs and are pasted into commands, so they have no special character. */
  private static final Pattern ALLOWED = Pattern.compile("\\w[\\w.:=+/@-]{0,127}");

  private final String start;
  private final Supplier<RandomGenerator> random;

  public RequestIds(NodeId self, Supplier<RandomGenerator> random) {
    this.start = PREFIX + self.toString().substring(0, NODE_CHARACTERS);
    this.random = random;
  }

  /** Returns the id that a client or its proxy has sent if it is usable, or else a new one. */
  public String of(@Nullable String sent) {
    return sent != null && isAllowed(sent)
        ? sent
        : start + HexFormat.of().toHexDigits(random.get().nextLong());
  }

  public static boolean isAllowed(String id) {
    return ALLOWED.matcher(id).matches();
  }

  /** Returns the start of the id of the node that made a request id; empty for a client's own. */
  public static Optional<String> entryOf(String id) {
    return OWN.matcher(id).matches()
        ? Optional.of(id.substring(PREFIX.length(), PREFIX.length() + NODE_CHARACTERS))
        : Optional.empty();
  }
}
