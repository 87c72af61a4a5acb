// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;

/**
 * The wall clock of one node, which can be set wrong while the node runs. Its monotonic clock stays
 * right. Needs the library {@code wallclock} from {@link NativeLibrary#build}.
 */
public final class WallClock {
  private final Path offsetFile;

  private WallClock(Path offsetFile) {
    this.offsetFile = offsetFile;
  }

  /** Gives a node a clock of its own from its next start. The clock is right at first. */
  public static WallClock install(Path library, NodeProcess node) throws IOException {
    WallClock clock = new WallClock(node.directory().resolveSibling(node.name() + ".clock"));
    clock.setOffset(Duration.ZERO);
    node.setEnvironment("LD_PRELOAD", library.toString());
    node.setEnvironment("WALL_CLOCK_OFFSET", clock.offsetFile.toString());
    return clock;
  }

  /** Returns the offset that sets a clock to the first hours of 1970, as a flat battery does. */
  public static Duration offsetTo1970() {
    return Duration.ofHours(1).minusSeconds(Instant.now().getEpochSecond());
  }

  /** Makes the clock differ from the machine's by this many whole seconds. */
  public void setOffset(Duration offset) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
    bytes.putLong(offset.toSeconds());
    // Write in place: the node has mapped the file and would crash if it were truncated.
    Files.write(offsetFile, bytes.array(), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }
}
