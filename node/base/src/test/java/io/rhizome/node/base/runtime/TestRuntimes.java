// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.time.InstantSource;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;

/** Creates runtimes with one clock that a test controls. */
public final class TestRuntimes {
  private TestRuntimes() {}

  public static NodeRuntime withNanos(LongSupplier nanos) {
    return new NodeRuntime(nanos, InstantSource.system(), ThreadLocalRandom::current);
  }

  public static NodeRuntime withWall(InstantSource wall) {
    return new NodeRuntime(System::nanoTime, wall, ThreadLocalRandom::current);
  }
}
