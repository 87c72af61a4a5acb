// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.mqtt.MqttMessage;
import java.io.IOException;
import java.net.SocketException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Gives a {@link BrokerSession} the socket, the thread and the time of a channel. */
final class SessionDriver extends SimpleChannelInboundHandler<ByteBuf> {
  /** Closing waits this long for the last acknowledgements to leave. */
  private static final long LINGER_SECONDS = 2;

  final BrokerSession session;

  private final Channel channel;

  SessionDriver(Channel channel, Packets packets, BrokerSession.@Nullable Reading reading) {
    this.channel = channel;
    session = new BrokerSession(packets, reading, this::write, this::execute);
  }

  /** Sends the CONNECT packet on the connected channel. Thread-safe. */
  void start(MqttMessage connect) {
    write(connect);
    Future<?> seconds =
        channel
            .eventLoop()
            .scheduleWithFixedDelay(() -> run(session::onSecond), 1, 1, TimeUnit.SECONDS);
    var _ = channel.closeFuture().addListener(closed -> seconds.cancel(false));
  }

  /** Runs a task on the session's thread. Thread-safe. */
  void execute(Runnable task) {
    channel.eventLoop().execute(() -> run(task));
  }

  private void run(Runnable task) {
    task.run();
    session.resume();
    followSession();
  }

  private void followSession() {
    if (session.lost.isDone()) {
      var _ = channel.close();
    } else {
      channel.config().setAutoRead(!session.isWaiting());
    }
  }

  private void write(MqttMessage packet) {
    var _ =
        channel.writeAndFlush(packet).addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
    run(() -> session.onBytes(bytes));
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    execute(() -> session.end(new IOException("it closed the connection"), true));
  }

  /** A failed write reports here from within the session, so the session ends in a later task. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    execute(() -> session.end(cause, cause instanceof SocketException));
  }

  /** Disconnects, after the acknowledgements that were asked for before. Thread-safe. */
  void close() {
    channel.eventLoop().execute(this::disconnect);
  }

  /** Closes the socket without a DISCONNECT. Thread-safe. */
  void abort() {
    var _ = channel.close();
  }

  private void disconnect() {
    session.end(new IOException("the connection was closed"), false);
    var _ = channel.writeAndFlush(MqttMessage.DISCONNECT).addListener(ChannelFutureListener.CLOSE);
    var unusedToo =
        channel.eventLoop().schedule(this::followSession, LINGER_SECONDS, TimeUnit.SECONDS);
  }
}
