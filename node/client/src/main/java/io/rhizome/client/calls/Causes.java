// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.grpc.Status;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Searches the causes of a failure. */
public final class Causes {
  /** Ends the search in a chain of causes that is a loop. */
  private static final int MAX_CAUSES = 16;

  /** gRPC appends the names of Netty's handlers to the failures of a connection that is opening. */
  private static final Pattern HANDLERS =
      Pattern.compile("(\\s*Channel Pipeline:| for) \\[[^\\]]*#\\d[^\\]]*\\]");

  private Causes() {}

  /** Returns a status without the internals of Netty, which tell a user nothing. */
  public static Status withoutInternals(Status status) {
    String description = status.getDescription();
    return description == null
        ? status
        : status.withDescription(HANDLERS.matcher(description).replaceAll(""));
  }

  /** Returns the failure and its causes, the outermost first. */
  public static Stream<Throwable> of(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }

  /** Returns the first throwable of the given type in the cause chain, or null. */
  static <T extends Throwable> @Nullable T find(Throwable failure, Class<T> kind) {
    return of(failure).filter(kind::isInstance).map(kind::cast).findFirst().orElse(null);
  }
}
