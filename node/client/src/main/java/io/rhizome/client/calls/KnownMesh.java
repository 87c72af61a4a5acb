// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Roster;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The trust anchors with which a client verifies nodes. Files are read lazily.
 *
 * @param authority the CA certificates, or null
 * @param roster the founding nodes and their keys, or null
 * @param node a key reported by another node, used instead of the roster, or null
 */
public record KnownMesh(@Nullable Path authority, @Nullable Path roster, @Nullable NodeId node) {
  public static final KnownMesh NOTHING = new KnownMesh(null, null, null);

  /** The files that {@code rhizome mesh init} wrote beside an operator's key. */
  public static KnownMesh beside(Path operatorKey) {
    return new KnownMesh(
        existing(operatorKey.resolveSibling(MeshAuthority.CERTIFICATE_FILE)),
        existing(operatorKey.resolveSibling(Roster.FILE)),
        null);
  }

  private static @Nullable Path existing(Path file) {
    return Files.exists(file) ? file : null;
  }

  /** Returns a copy with the given CA certificate. */
  public KnownMesh with(Path certificate) {
    if (!Files.exists(certificate)) {
      throw new ConfigException("--ca: " + certificate + ": no such file");
    }
    return new KnownMesh(certificate, roster, node);
  }

  /** Returns a copy that trusts the given key instead of the roster. */
  public KnownMesh of(NodeId expected) {
    return new KnownMesh(authority, null, expected);
  }

  public boolean isEmpty() {
    return authority == null && roster == null && node == null;
  }

  /** Returns the trusted node keys. */
  public Set<NodeId> keys() {
    if (roster == null) {
      return node == null ? Set.of() : Set.of(node);
    }
    try {
      return Roster.load(roster).nodes().stream()
          .map(Roster.Entry::id)
          .collect(Collectors.toUnmodifiableSet());
    } catch (IOException e) {
      throw new ConfigException(roster + ": cannot be read: " + e.getMessage(), e);
    }
  }
}
