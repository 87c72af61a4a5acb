// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The event loops of all {@link NodeClient}s in a process that runs one command. An exiting JVM
 * waits 300 ms for threads in native code, which gRPC's own loops are until a second after their
 * last connection. These loops end with the command. Other processes use gRPC's.
 */
public final class CommandLoops {
  private static boolean commandRuns;
  private static @Nullable EventLoopGroup loops;

  private CommandLoops() {}

  /** Runs a command and returns its exit status. Connections that it left open are closed. */
  public static int run(IntSupplier command) {
    begin();
    try {
      return command.getAsInt();
    } finally {
      end();
    }
  }

  private static synchronized void begin() {
    commandRuns = true;
  }

  private static synchronized void end() {
    commandRuns = false;
    if (loops != null) {
      var _ = loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
      loops = null;
    }
  }

  /** Gives a new connection the loops of the running command, if there is one. */
  static synchronized NettyChannelBuilder assignTo(NettyChannelBuilder builder) {
    if (!commandRuns) {
      return builder;
    }
    if (loops == null) {
      loops =
          new MultiThreadIoEventLoopGroup(
              new DefaultThreadFactory("rhizome-command", true), NioIoHandler.newFactory());
    }
    return builder.eventLoopGroup(loops).channelType(NioSocketChannel.class);
  }
}
