// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.DispatchDriver.RelayedLoad;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Request;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Builds what a simulated node tells the sender of a request that has failed. */
public final class HopErrors {
  private HopErrors() {}

  /** Returns the failure that the sender sees. */
  public static Failure failure(DispatchError error) {
    Failure.Kind kind =
        switch (error.kind()) {
          case OVERLOADED -> Failure.Kind.OVERLOADED;
          case FINAL -> Failure.Kind.FINAL;
          case DEADLINE_EXCEEDED -> Failure.Kind.EXPIRED;
          case CANCELLED -> Failure.Kind.CANCELLED;
          case MAY_HAVE_RUN -> Failure.Kind.BROKEN;
          case NO_HOLDER, UNAVAILABLE, FORBIDDEN ->
              error.mayHaveRun() ? Failure.Kind.BROKEN : Failure.Kind.REFUSED;
        };
    return new Failure(kind, error.message());
  }

  /** Returns another holder that an overloaded node suggests, or null. */
  static @Nullable RelayedLoad elsewhere(
      Request request, ClusterView view, RandomGenerator random) {
    return Candidates.elsewhere(request, view, random)
        .map(there -> new RelayedLoad(there.id(), there.load(), there.loadAgeNanos()))
        .orElse(null);
  }
}
