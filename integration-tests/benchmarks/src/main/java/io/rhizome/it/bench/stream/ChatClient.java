// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.rhizome.it.bench.BenchEventLoops;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Asks ports of loopback for streamed chats, by OpenAI's API. A connection is used again when its
 * answer is complete. Thread-safe; answers come on the only thread of the client.
 */
final class ChatClient implements AutoCloseable {
  private final EventLoopGroup loop = BenchEventLoops.epoll("chat-client", 1);

  /** Connections by port. Used on the loop. */
  private final Map<Integer, Deque<Channel>> idle = new HashMap<>();

  /** Sends a request. */
  Chat open(int port, ChatRequest request) {
    Chat chat = new Chat();
    loop.execute(() -> send(port, request.body(), chat));
    return chat;
  }

  /** Closes the connection of an answer that is not complete. */
  void leave(Chat chat) {
    loop.execute(chat::cancel);
  }

  private void send(int port, byte[] body, Chat chat) {
    Deque<Channel> free = idle.computeIfAbsent(port, _ -> new ArrayDeque<>());
    Channel channel = free.pollLast();
    while (channel != null && !channel.isActive()) {
      channel = free.pollLast();
    }
    if (channel != null) {
      send(channel, body, chat);
      return;
    }
    ChannelFuture connecting =
        new Bootstrap()
            .group(loop)
            .channel(EpollSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .handler(new Pipeline(free))
            .connect(BenchEventLoops.loopback(port));
    var _ =
        connecting.addListener(done -> {
          if (done.isSuccess()) {
            send(connecting.channel(), body, chat);
          } else {
            chat.fail(String.valueOf(done.cause()));
            chat.end();
          }
        });
  }

  private static void send(Channel channel, byte[] body, Chat chat) {
    channel.pipeline().get(Receiver.class).current = chat;
    chat.comeBy(channel);
    DefaultFullHttpRequest request =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1,
            HttpMethod.POST,
            "/v1/chat/completions",
            Unpooled.wrappedBuffer(body));
    request
        .headers()
        .set(HttpHeaderNames.HOST, "127.0.0.1")
        .set(HttpHeaderNames.CONTENT_TYPE, "application/json")
        .set(HttpHeaderNames.CONTENT_LENGTH, body.length);
    var _ = channel.writeAndFlush(request);
  }

  private static final class Pipeline extends ChannelInitializer<Channel> {
    private final Deque<Channel> free;

    Pipeline(Deque<Channel> free) {
      this.free = free;
    }

    @Override
    protected void initChannel(Channel channel) {
      channel.pipeline().addLast(new HttpClientCodec(), new Receiver(free));
    }
  }

  /** The receiving end of a connection. */
  private static final class Receiver extends SimpleChannelInboundHandler<HttpObject> {
    private final Deque<Channel> free;
    private @Nullable Chat current;
    private boolean refused;

    Receiver(Deque<Channel> free) {
      this.free = free;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
      Chat chat = current;
      if (chat == null) {
        return;
      }
      if (part instanceof HttpResponse head) {
        refused = !head.status().equals(HttpResponseStatus.OK);
      }
      if (part instanceof HttpContent content) {
        String text = content.content().toString(StandardCharsets.UTF_8);
        if (refused) {
          chat.fail(chat.error() + text);
        } else {
          chat.receive(text);
        }
      }
      if (part instanceof LastHttpContent) {
        current = null;
        free.addLast(context.channel());
        chat.end();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      if (current != null) {
        current.end();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }
  }

  @Override
  public void close() {
    BenchEventLoops.stop(loop);
  }
}
