// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.edges;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An MQTT broker for QoS 1 and topic filters with at most a final {@code +}. It follows Mosquitto
 * 2.0.11 with {@code max_queued_messages 0}, whose database is saved at each change:
 *
 * <ul>
 *   <li>Each session counts its packet numbers up, also across a restart.
 *   <li>A resumed session gets all its messages at once, with DUP on those that were sent before.
 *   <li>A second connection with a client's id closes the first without a DISCONNECT.
 * </ul>
 */
public final class Broker {
  public static final int PORT = 1883;
  private static final int MAX_NUMBER = 65_535;

  private final Observer observer;
  private final SortedMap<String, Session> sessions = new TreeMap<>();
  private @Nullable Channel server;

  /** A published message. Two messages with the same content are different objects. */
  public static final class Message {
    private final String topic;
    private final String payload;

    public Message(String topic, String payload) {
      this.topic = topic;
      this.payload = payload;
    }

    public String topic() {
      return topic;
    }

    public String payload() {
      return payload;
    }
  }

  /** Learns what the broker does. Is called on the broker's thread. */
  public interface Observer {
    /** The broker has accepted a message. */
    void onAccepted(Message message);

    /** Returns the observer of a new connection. */
    Client onConnected(InetSocketAddress from);
  }

  /** Learns what passes on one connection. */
  public interface Client {
    /** A packet has come from the client. */
    void onHeard();

    void onSent(Message message);
  }

  public Broker(Observer observer) {
    this.observer = observer;
  }

  /** Opens the port in the calling process. The connections of an earlier process are gone. */
  public void listen() {
    sessions.values().forEach(session -> session.connection = null);
    server =
        new ServerBootstrap()
            .group(new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()))
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    Client client =
                        observer.onConnected((InetSocketAddress) channel.remoteAddress());
                    channel.pipeline().addLast(new MqttConnection(Broker.this, channel, client));
                  }
                })
            .bind(PORT)
            .syncUninterruptibly()
            .channel();
  }

  /** Publishes as a client on the broker's host does. The observer learns if it is accepted. */
  public void publish(Message message) {
    Objects.requireNonNull(server).eventLoop().execute(() -> accept(message));
  }

  /** The number of sessions that have subscribed. */
  public long subscriptions() {
    return sessions.values().stream().filter(session -> !session.topic.isEmpty()).count();
  }

  void accept(Message message) {
    observer.onAccepted(message);
    sessions.values().stream()
        .filter(session ->
            session.topic.equals(message.topic)
                || session.topic.equals(message.topic.replaceFirst("[^/]*$", "+")))
        .forEach(session -> session.add(message));
  }

  /** Returns a client's session, and closes the connection that it had. */
  Session open(String clientId) {
    Session session = sessions.computeIfAbsent(clientId, id -> new Session());
    if (session.connection != null) {
      session.connection.close();
    }
    return session;
  }

  /** The subscription of one client id, and the messages that it has not acknowledged. */
  static final class Session {
    private final Map<Integer, Message> unacknowledged = new LinkedHashMap<>();
    private String topic = "";
    private int lastNumber;
    private @Nullable MqttConnection connection;

    /** The oldest unacknowledged messages have been sent, and these newest ones have not. */
    private int unsent;

    boolean hasSubscribed() {
      return !topic.isEmpty();
    }

    void subscribe(String filter) {
      topic = filter;
    }

    void attach(MqttConnection to) {
      connection = to;
      int duplicates = unacknowledged.size() - unsent;
      for (Map.Entry<Integer, Message> waiting : unacknowledged.entrySet()) {
        to.deliver(waiting.getValue(), waiting.getKey(), duplicates-- > 0);
      }
      unsent = 0;
    }

    private void add(Message message) {
      lastNumber = lastNumber % MAX_NUMBER + 1;
      unacknowledged.put(lastNumber, message);
      if (connection != null && connection.isOpen()) {
        connection.deliver(message, lastNumber, false);
      } else {
        unsent++;
      }
    }

    void acknowledge(int number) {
      unacknowledged.remove(number);
    }
  }
}
