// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.edges;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An HTTP proxy that takes only CONNECT (RFC 9110, section 9.3.6), and wants a password. */
public final class ConnectProxy {
  private static final int PORT = 3128;
  private static final String LOGIN = "plant:secret";
  private static final Pattern CONNECT = Pattern.compile("^CONNECT ([\\d.]+):(\\d+) ");

  private ConnectProxy() {}

  /** The value of {@code HTTPS_PROXY} for a proxy at an address. */
  public static String url(String address) {
    return "http://" + LOGIN + "@" + address + ":" + PORT;
  }

  /** Opens the port in the calling process. */
  public static void listen() {
    new ServerBootstrap()
        .group(new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()))
        .channel(NioServerSocketChannel.class)
        .childHandler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel client) {
                client.pipeline().addLast(new Request());
              }
            })
        .bind(PORT)
        .syncUninterruptibly();
  }

  private static ChannelFuture answer(Channel client, String status) {
    return client.writeAndFlush(
        Unpooled.copiedBuffer("HTTP/1.1 " + status + "\r\n\r\n", StandardCharsets.US_ASCII));
  }

  /** Reads the head of a request, and opens its tunnel. */
  private static final class Request extends SimpleChannelInboundHandler<ByteBuf> {
    private final StringBuilder head = new StringBuilder();

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
      if (head.append(bytes.toString(StandardCharsets.US_ASCII)).indexOf("\r\n\r\n") < 0) {
        return;
      }
      Channel client = context.channel();
      Matcher target = CONNECT.matcher(head);
      String login = Base64.getEncoder().encodeToString(LOGIN.getBytes(StandardCharsets.US_ASCII));
      if (!target.find()) {
        answer(client, "405 Method Not Allowed").addListener(ChannelFutureListener.CLOSE);
      } else if (head.indexOf("Basic " + login) < 0) {
        answer(client, "407 Proxy Authentication Required")
            .addListener(ChannelFutureListener.CLOSE);
      } else {
        connect(client, target.group(1), Integer.parseInt(target.group(2)));
      }
    }

    private void connect(Channel client, String host, int port) {
      ChannelFuture server =
          new Bootstrap()
              .group(client.eventLoop())
              .channel(NioSocketChannel.class)
              .handler(new Copy(client))
              .connect(host, port);
      client.pipeline().replace(this, "copy", new Copy(server.channel()));
      server.addListener(connected -> {
        if (connected.isSuccess()) {
          var _ = answer(client, "200 Connection established");
        } else {
          answer(client, "502 Bad Gateway").addListener(ChannelFutureListener.CLOSE);
        }
      });
    }
  }

  /** Copies the bytes of a tunnel in one direction. */
  private static final class Copy extends ChannelInboundHandlerAdapter {
    private final Channel to;

    Copy(Channel to) {
      this.to = to;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      var _ = to.writeAndFlush(bytes);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      var _ = to.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }
  }
}
