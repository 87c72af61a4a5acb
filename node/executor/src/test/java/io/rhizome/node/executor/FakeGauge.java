// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

/** The memory of a process, in MiB, whose garbage a test sets. */
public final class FakeGauge implements Headroom.Gauge {
  public long freeMib = 100;
  long freeHeapMib = 1_000;
  long garbageMib;
  long otherProgramsMib;
  boolean oneRequest = true;
  long nowNanos;
  int measurements;
  int reclaims;

  @Override
  public long freeBytes(long comingHeapBytes) {
    measurements++;
    return (freeMib - garbageMib) << 20;
  }

  @Override
  public long otherProgramsBytes() {
    return otherProgramsMib << 20;
  }

  @Override
  public long freeHeapBytes() {
    return freeHeapMib << 20;
  }

  @Override
  public void reclaim(boolean toSystem) {
    reclaims++;
    nowNanos += 1_000;
    garbageMib = 0;
  }

  @Override
  public boolean hasOneRequest() {
    return oneRequest;
  }

  @Override
  public long nanos() {
    return nowNanos;
  }
}
