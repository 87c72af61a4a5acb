// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends and reads the {@link Reason}s of an error, in the gRPC trailer or HTTP header {@value
 * #NAME}. Its value is the error's code and then its reasons, such as {@code
 * unavailable,engine_broke}. A request that failed at several nodes may have several reasons. A
 * reader ignores the words that it does not know.
 */
public final class Reasons {
  public static final String NAME = "rhizome-reason";

  public static final Metadata.Key<String> KEY =
      Metadata.Key.of(NAME, Metadata.ASCII_STRING_MARSHALLER);

  private Reasons() {}

  /** Returns the value to send. */
  public static String format(Enum<?> code, Set<Reason> reasons) {
    return Stream.concat(Stream.<Enum<?>>of(code), reasons.stream().sorted())
        .map(Reasons::word)
        .collect(Collectors.joining(","));
  }

  private static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** Returns the reasons for which a gRPC call failed. */
  public static Set<Reason> of(Throwable failure) {
    return of(Status.fromThrowable(failure), Status.trailersFromThrowable(failure));
  }

  /** Returns the reasons of a call's end. Without the trailer, {@link OlderNodes} finds them. */
  public static Set<Reason> of(Status status, @Nullable Metadata trailers) {
    String value = trailers == null ? null : trailers.get(KEY);
    if (value == null) {
      return OlderNodes.reasonsIn(String.valueOf(status.getDescription()));
    }
    List<String> words = List.of(value.split(",", -1));
    return Arrays.stream(Reason.values())
        .filter(reason -> words.contains(word(reason)))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the reasons of two errors together. */
  public static Set<Reason> union(Set<Reason> first, Set<Reason> second) {
    if (first.containsAll(second)) {
      return first;
    }
    EnumSet<Reason> both = EnumSet.copyOf(second);
    both.addAll(first);
    return Collections.unmodifiableSet(both);
  }
}
