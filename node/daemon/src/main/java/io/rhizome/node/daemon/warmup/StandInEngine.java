// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ServerChannel;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.runtime.EventLoops;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;

/** An engine of the warm-up: it lists one model, and answers each chat with the same stream. */
public final class StandInEngine implements AutoCloseable {
  private static final String MODELS =
      "{\"data\":[{\"id\":\"%s\",\"owned_by\":\"vllm\",\"max_model_len\":4096}]}";
  private static final String CHUNK =
      "data: {\"id\":\"1\",\"object\":\"chat.completion.chunk\",\"created\":1,\"model\":\"m\",\"choices\":";
  private static final String TOKEN =
      CHUNK + "[{\"index\":0,\"delta\":{\"content\":\" word\"},\"finish_reason\":null}]}\n\n";
  private static final List<String> ANSWER =
      List.of(
          TOKEN,
          TOKEN,
          CHUNK
              + "[{\"index\":0,\"delta\":{},\"finish_reason\":\"length\"}],"
              + "\"usage\":{\"prompt_tokens\":50,\"completion_tokens\":2,\"total_tokens\":52}}\n\n"
              + "data: [DONE]\n\n");

  private final Channel port;

  /** Starts to listen. Blocks. */
  public StandInEngine(InetSocketAddress address, String model, EventLoops loops)
      throws IOException {
    ChannelFactory<ServerChannel> channels = loops::newServerChannel;
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loops.group())
            .channelFactory(channels)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel connection) {
                    connection.pipeline().addLast(new HttpServerCodec(), new Responder(model));
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException("cannot listen on " + address, bound.cause());
    }
    port = bound.channel();
  }

  /** The URL by which a node attaches this engine. */
  public String url() {
    InetSocketAddress address = (InetSocketAddress) port.localAddress();
    return "http://" + new Endpoint(address.getAddress().getHostAddress(), address.getPort());
  }

  @Override
  public void close() {
    var _ = port.close();
  }

  private static final class Responder extends SimpleChannelInboundHandler<HttpObject> {
    private final String model;
    private boolean isChat;

    Responder(String model) {
      this.model = model;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
      if (part instanceof HttpRequest request) {
        isChat = request.method().equals(HttpMethod.POST);
      }
      if (part instanceof LastHttpContent) {
        respond(context);
      }
    }

    private void respond(ChannelHandlerContext context) {
      HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
      head.headers()
          .set(HttpHeaderNames.CONTENT_TYPE, isChat ? "text/event-stream" : "application/json");
      HttpUtil.setTransferEncodingChunked(head, true);
      var unusedHead = context.write(head);
      for (String piece : isChat ? ANSWER : List.of(MODELS.formatted(model))) {
        var _ =
            context.write(new DefaultHttpContent(Unpooled.wrappedBuffer(piece.getBytes(UTF_8))));
      }
      var unusedEnd = context.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }
  }
}
