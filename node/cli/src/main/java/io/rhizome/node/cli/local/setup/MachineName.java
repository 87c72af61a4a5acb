// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.RecoveryCode;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes the name of a node from the name of its host. */
public final class MachineName {
  /** Leaves room for a prefix and a number within the 63 characters of a node's name. */
  private static final int MAX_CHARACTERS = 40;

  /** YAML reads these as other types, or they name an operator, or they mean any machine. */
  private static final List<String> RESERVED =
      List.of(
          "null",
          "true",
          "false",
          "yes",
          "no",
          "on",
          "off",
          "operator",
          RecoveryCode.OPERATOR,
          "localhost");

  private MachineName() {}

  /** Returns the name for this machine. */
  public static String ofThisHost() {
    return of(hostName());
  }

  /**
   * Returns the names that a joining node tries in turn: {@code ship-1-a} to {@code ship-1-h} at a
   * site, and else the host's name, with such a letter if it is taken. The last one ends in the
   * node's id, and so is free.
   */
  static List<String> candidates(@Nullable String site, NodeId id) {
    String base = site == null ? ofThisHost() : of(site.replace('.', '-'));
    return Stream.of(
            site == null ? "" : "-a",
            "-b",
            "-c",
            "-d",
            "-e",
            "-f",
            "-g",
            "-h",
            "-" + id.shortName())
        .map(base::concat)
        .toList();
  }

  /** Turns {@code Zoë's MacBook.local} into {@code zoe-s-macbook}. */
  static String of(String host) {
    // Some routers name a host after its address, whose first label would not tell hosts apart.
    String label = host.strip().matches("[0-9.]+") ? host : host.replaceFirst("(?s)\\..*", "");
    String plain =
        Normalizer.normalize(label, Normalizer.Form.NFKD)
            .replaceAll("\\p{M}", "")
            .toLowerCase(Locale.ROOT)
            .replaceAll("[^a-z0-9]+", "-");
    String name =
        plain.substring(0, Math.min(plain.length(), MAX_CHARACTERS)).replaceAll("^-|-$", "");
    if (name.isEmpty()) {
      return "machine";
    }
    return Character.isDigit(name.charAt(0)) || RESERVED.contains(name) ? "machine-" + name : name;
  }

  /** Avoids {@link InetAddress#getLocalHost} if possible, which fails unless the name resolves. */
  private static String hostName() {
    Path linux = Path.of("/proc/sys/kernel/hostname");
    try {
      if (Files.isReadable(linux)) {
        return new String(Files.readAllBytes(linux), StandardCharsets.UTF_8);
      }
      String windows = System.getenv("COMPUTERNAME");
      return windows != null ? windows : InetAddress.getLocalHost().getHostName();
    } catch (IOException e) {
      return System.getenv().getOrDefault("HOSTNAME", "");
    }
  }
}
