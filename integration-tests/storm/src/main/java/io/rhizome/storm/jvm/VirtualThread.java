// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.jvm;

import java.util.ArrayList;
import java.util.List;

/** The scheduler's state of one thread. */
final class VirtualThread {
  final Thread thread;
  final VirtualProcess process;

  /** The monitors that the thread holds, once for each entry. */
  final List<Object> monitors = new ArrayList<>();

  final List<VirtualThread> joiners = new ArrayList<>();

  /** Whether the operating system's thread exists. It is made at the first turn. */
  boolean started;

  /** Whether the thread waits, and nothing has woken it yet. */
  boolean waits;

  /** The number of the one event that may resume the thread. */
  long ticket;

  /** The permit of {@link LockSupport}. */
  boolean permit;

  /** The interrupt status while the thread is not running. */
  boolean interrupted;

  VirtualThread(Thread thread, VirtualProcess process) {
    this.thread = thread;
    this.process = process;
  }
}
