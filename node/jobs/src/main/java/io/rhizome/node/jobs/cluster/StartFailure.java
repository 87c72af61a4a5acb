// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Classifies Ignite's start-up failures by their exception messages. */
public enum StartFailure {
  /** The store's history has diverged from the cluster's. */
  DIVERGED,
  /** The store cannot be read. If that persists, it is damaged. */
  UNREADABLE,
  /** A possibly transient failure, such as a port in use or a full disk. */
  OTHER;

  private static final List<String> DIVERGENCE =
      List.of(
          "baselinetopology",
          "baseline topology",
          "not compatible",
          "distributed metastorage",
          "caches with data which are not presented");
  private static final String OTHER_VERSION = "different version numbers";
  private static final List<String> FULL = List.of("no space left", "quota exceeded");
  private static final List<String> TRANSIENT = List.of("read-only file system");
  private static final List<String> TAKEN_PORT =
      List.of("address already in use", "failed to bind");
  private static final List<String> UNUSABLE =
      List.of(
          "bindexception",
          "accessdenied",
          "permission denied",
          "too many open files",
          "outofmemory");
  private static final List<String> BROKEN =
      List.of("corrupt", "crc", "page store", "failed to read page", "wal record", "checkpoint");

  static StartFailure of(Throwable error) {
    String all = all(error);
    if (isFull(all) || TRANSIENT.stream().anyMatch(all::contains)) {
      return OTHER;
    }
    if (DIVERGENCE.stream().anyMatch(all::contains)) {
      return DIVERGED;
    }
    return BROKEN.stream().anyMatch(all::contains) ? UNREADABLE : OTHER;
  }

  /** Returns whether the machine's disk or network is at fault, and not the store. */
  static boolean isOfMachine(Throwable error) {
    String all = all(error);
    return Stream.of(FULL, TRANSIENT, TAKEN_PORT, UNUSABLE)
        .flatMap(List::stream)
        .anyMatch(all::contains);
  }

  /** Returns whether the message indicates a full disk. */
  static boolean isFull(String message) {
    String all = message.toLowerCase(Locale.ROOT);
    return FULL.stream().anyMatch(all::contains);
  }

  /** Returns the innermost message, or an explanation of a known failure. */
  public static String reason(Throwable error) {
    if (all(error).contains(OTHER_VERSION)) {
      return "the site's other nodes run another Ignite version; jobs resume here when all are"
          + " upgraded";
    }
    String reason = error.getClass().getSimpleName();
    for (Throwable each = error; each != null; each = each.getCause()) {
      String message = each.getMessage();
      reason = message == null ? reason : message;
    }
    return reason;
  }

  static StoreFault.Kind kindOf(Throwable error) {
    return kindOf(all(error));
  }

  /** Classifies a message of Ignite or of the operating system. */
  static StoreFault.Kind kindOf(String message) {
    String all = message.toLowerCase(Locale.ROOT);
    if (all.contains(OTHER_VERSION)) {
      return StoreFault.Kind.OTHER_VERSION;
    }
    if (isFull(all)) {
      return StoreFault.Kind.DISK_FULL;
    }
    if (TRANSIENT.stream().anyMatch(all::contains)) {
      return StoreFault.Kind.UNWRITABLE;
    }
    return TAKEN_PORT.stream().anyMatch(all::contains)
        ? StoreFault.Kind.PORT_TAKEN
        : StoreFault.Kind.OTHER;
  }

  private static String all(Throwable error) {
    StringBuilder text = new StringBuilder();
    for (Throwable each = error; each != null; each = each.getCause()) {
      text.append(each.getClass().getSimpleName()).append(' ').append(each.getMessage());
      text.append(' ');
    }
    return text.toString().toLowerCase(Locale.ROOT);
  }
}
