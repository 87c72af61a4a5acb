// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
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

  /** The start of the error for {@link Reason#MEMORY_FULL}. It must stay in all releases. */
  public static final String MEMORY_FULL_TEXT = "requests in flight hold all";

  /**
   * The words of the errors that may arrive without the trailer. gRPC sends none for a message that
   * is refused while it arrives, and a seed passes on only the words of a voter that denies a join.
   * No other class may branch on the words of Rhizome's errors.
   */
  private static final Map<Reason, Pattern> WORDS =
      Map.of(
          Reason.MEMORY_FULL,
          Pattern.compile("^" + MEMORY_FULL_TEXT),
          Reason.UNKNOWN_TOKEN,
          Pattern.compile("^there is no such token"),
          Reason.NAME_TAKEN,
          Pattern.compile("the name '.*' is taken"));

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

  /** Returns the reasons of a call's end. */
  public static Set<Reason> of(Status status, @Nullable Metadata trailers) {
    String value = trailers == null ? null : trailers.get(KEY);
    if (value == null) {
      String message = String.valueOf(status.getDescription());
      return WORDS.entrySet().stream()
          .filter(entry -> entry.getValue().matcher(message).find())
          .map(Map.Entry::getKey)
          .collect(Collectors.toUnmodifiableSet());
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
