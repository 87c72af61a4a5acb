// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import java.util.Arrays;

/**
 * Records every request in preallocated arrays that grow on demand. A single thread writes. Other
 * threads may read after it has stopped.
 */
final class RequestLog {
  private static final int INITIAL_CAPACITY = 1 << 14;

  private long[] starts = new long[INITIAL_CAPACITY];
  private long[] ends = new long[INITIAL_CAPACITY];
  private RequestOutcome[] outcomes = new RequestOutcome[INITIAL_CAPACITY];
  private byte[] servers = new byte[INITIAL_CAPACITY];
  private int count;

  /**
   * Records a request.
   *
   * @param start the actual or scheduled send time, from {@link System#nanoTime()}
   * @param end the completion time
   * @param server the number of the serving node, starting at 1, or 0 for none
   */
  void add(long start, long end, RequestOutcome outcome, int server) {
    if (count == starts.length) {
      starts = Arrays.copyOf(starts, 2 * count);
      ends = Arrays.copyOf(ends, 2 * count);
      outcomes = Arrays.copyOf(outcomes, 2 * count);
      servers = Arrays.copyOf(servers, 2 * count);
    }
    starts[count] = start;
    ends[count] = end;
    outcomes[count] = outcome;
    servers[count] = (byte) server;
    count++;
  }

  int count() {
    return count;
  }

  long start(int i) {
    return starts[i];
  }

  long end(int i) {
    return ends[i];
  }

  boolean is(int i, RequestOutcome outcome) {
    return outcomes[i] == outcome;
  }

  int server(int i) {
    return servers[i];
  }
}
