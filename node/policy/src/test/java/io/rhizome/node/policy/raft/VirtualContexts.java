// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.utils.concurrent.ThreadContext;
import io.atomix.utils.concurrent.ThreadContextFactory;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;

/** Atomix' pool of threads, in the virtual world. */
public final class VirtualContexts implements ThreadContextFactory {
  /** Matches the constructor that Atomix calls. */
  public VirtualContexts(String name, int threads, Logger logger) {}

  /** Matches the constructor that {@link RaftThread} calls. */
  public VirtualContexts(ScheduledExecutorService unused) {}

  @Override
  public ThreadContext createContext() {
    return new VirtualContext();
  }
}
