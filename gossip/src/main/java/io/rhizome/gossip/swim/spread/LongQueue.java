// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import java.util.NoSuchElementException;

/** A first-in, first-out queue of unboxed numbers. The caller bounds its size. */
final class LongQueue {
  private long[] ring = new long[16];
  private int head;
  private int size;

  int size() {
    return size;
  }

  void addLast(long value) {
    if (size == ring.length) {
      long[] larger = new long[2 * size];
      System.arraycopy(ring, head, larger, 0, size - head);
      System.arraycopy(ring, 0, larger, size - head, head);
      ring = larger;
      head = 0;
    }
    ring[(head + size++) & (ring.length - 1)] = value;
  }

  long removeFirst() {
    if (size == 0) {
      throw new NoSuchElementException("the queue is empty");
    }
    long first = ring[head];
    head = (head + 1) & (ring.length - 1);
    size--;
    return first;
  }
}
