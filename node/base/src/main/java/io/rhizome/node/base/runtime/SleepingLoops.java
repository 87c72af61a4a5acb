// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Event loops that sleep while they have nothing to do. Netty wakes a loop without a timer every
 * second, so each gets a distant one when its thread starts.
 */
class SleepingLoops extends MultiThreadIoEventLoopGroup {
  SleepingLoops(int count, String name, NodeRuntime runtime, IoHandlerFactory io) {
    super(count, starter(runtime, runtime.threads(name)), io);
  }

  /** A loop's thread starts with its first task, which may come from a job's thread. */
  private static Executor starter(NodeRuntime runtime, ThreadFactory threads) {
    return loop -> runtime.atNormalPriority(() -> threads.newThread(loop).start());
  }

  @Override
  protected IoEventLoop newChild(
      Executor executor, IoHandlerFactory io, Object... unusedArguments) {
    return new SingleThreadIoEventLoop(this, executor, io) {
      @Override
      protected void run() {
        var _ = scheduleWithFixedDelay(() -> {}, 1, 1, TimeUnit.HOURS);
        super.run();
      }
    };
  }
}
