// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.sources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.PortPlan;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A persistent Mosquitto broker with an unlimited queue. One port is open to all. The other needs
 * TLS and the password of the user {@value #USER}.
 */
public final class Mosquitto implements AutoCloseable {
  public static final String USER = "plant";
  public static final String PASSWORD = "br0ker-pa55";

  private static final String SETTINGS =
      """
      user %1$s
      per_listener_settings true
      persistence true
      persistence_location %2$s/
      %6$s
      set_tcp_nodelay true
      log_type error
      log_type information
      log_type subscribe
      listener %4$d %3$s
      allow_anonymous true
      listener %5$d %3$s
      certfile %2$s/broker.pem
      keyfile %2$s/broker.key
      password_file %2$s/passwords
      """;
  private static final String LOG = "mosquitto.log";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final ProgramHost host;
  private final int port = PortPlan.freeTcpPort();
  private final int tlsPort = PortPlan.freeTcpPort();
  private final List<Process> watchers = new ArrayList<>();
  private Process broker;

  /** The JSON messages of a topic so far, in the order of their arrival. */
  public interface Messages {
    List<JsonNode> get() throws IOException;
  }

  /** Starts a broker that queues any number of messages. The host's directory can have only one. */
  public Mosquitto(ProgramHost host) throws IOException, InterruptedException {
    this(host, "max_queued_messages 0");
  }

  /** Starts a broker that drops what exceeds Mosquitto's default queue of 1,000 messages. */
  public static Mosquitto withDefaultQueue(ProgramHost host)
      throws IOException, InterruptedException {
    return new Mosquitto(host, "");
  }

  private Mosquitto(ProgramHost host, String queue) throws IOException, InterruptedException {
    this.host = host;
    host.run(
        "openssl",
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=broker"
            + " -keyout broker.key -out broker.pem -addext subjectAltName=IP:"
            + host.address());
    host.run("mosquitto_passwd", "-c -b passwords " + USER + " " + PASSWORD);
    Files.writeString(
        host.directory().resolve("mosquitto.conf"),
        SETTINGS.formatted(
            System.getProperty("user.name"),
            host.directory(),
            host.address(),
            port,
            tlsPort,
            queue));
    broker = launch();
  }

  private Process launch() throws IOException {
    return host.startUntil(" running", LOG, "mosquitto", List.of("-c", "mosquitto.conf"));
  }

  public String url() {
    return "mqtt://" + host.address() + ":" + port;
  }

  public String tlsUrl() {
    return "mqtts://" + host.address() + ":" + tlsPort;
  }

  /** The broker's certificate, as a quoted YAML string. */
  public String ca() throws IOException {
    return JSON.writeValueAsString(Files.readString(host.directory().resolve("broker.pem")));
  }

  /** Stops the broker cleanly, so that it saves its sessions, and starts it again. */
  public void restart() throws IOException, InterruptedException {
    stop();
    start();
  }

  /** Stops the broker cleanly. */
  public void stop() throws InterruptedException {
    broker.destroy();
    broker.waitFor();
  }

  /** Kills the broker, which loses all that happened since it last stopped cleanly. */
  public void kill() throws InterruptedException {
    broker.destroyForcibly().waitFor();
  }

  /** Starts the stopped broker, and waits until a client subscribes to the topic again. */
  public void startAndAwaitSubscriber(String topic) throws IOException {
    long before = host.count(LOG, " 1 " + topic);
    start();
    host.awaitLogged(LOG, " 1 " + topic, before);
  }

  /** Starts the stopped broker with its saved sessions. */
  public void start() throws IOException {
    broker = launch();
  }

  /** Publishes texts without line breaks at QoS 1, and waits until the broker has them. */
  public void publish(String topic, List<String> messages)
      throws IOException, InterruptedException {
    Process publisher = host.start("publisher.log", "mosquitto_pub", options(topic, "-l"));
    try {
      try (OutputStream in = publisher.getOutputStream()) {
        in.write((String.join("\n", messages) + "\n").getBytes(StandardCharsets.UTF_8));
      }
      if (!publisher.waitFor(ProgramHost.LIMIT.toSeconds(), TimeUnit.SECONDS)
          || publisher.exitValue() != 0) {
        throw new IOException("mosquitto_pub failed: " + host.lines("publisher.log"));
      }
    } finally {
      publisher.destroyForcibly();
    }
  }

  /** Publishes a file as one message at QoS 1. */
  public void publish(String topic, Path file) throws IOException, InterruptedException {
    publish(topic, file, 1);
  }

  /** Publishes a file several times. */
  public void publish(String topic, Path file, int times) throws IOException, InterruptedException {
    host.run(
        "mosquitto_pub",
        String.join(" ", options(topic, "-f", file.toString(), "--repeat", "" + times)));
  }

  /** Subscribes with a persistent session, which loses nothing in a restart. */
  public Messages watch(String topic) throws IOException {
    return watch(topic, "%p");
  }

  /**
   * Like {@link #watch}, but wraps each {@code message} with its {@code arrival} in Unix seconds.
   */
  public Messages watchArrivals(String topic) throws IOException {
    return watch(topic, "{\"arrival\":%U,\"message\":%p}");
  }

  private Messages watch(String topic, String format) throws IOException {
    String name = "watcher-" + watchers.size();
    watchers.add(host.start(name, "mosquitto_sub", options(topic, "-c", "-i", name, "-F", format)));
    host.awaitLogged(LOG, name + " 1 " + topic, 0);
    return () -> {
      List<JsonNode> messages = new ArrayList<>();
      for (String line : host.lines(name)) {
        messages.add(JSON.readTree(line));
      }
      return messages;
    };
  }

  /** Waits until a client has subscribed to the topic at QoS 1. */
  public void awaitSubscriber(String topic) {
    host.awaitLogged(LOG, " 1 " + topic, 0);
  }

  private List<String> options(String topic, String... more) {
    return Stream.concat(
            Stream.of("-h", host.address(), "-p", "" + port, "-q", "1", "-t", topic),
            Stream.of(more))
        .toList();
  }

  @Override
  public void close() {
    watchers.forEach(Process::destroyForcibly);
    broker.destroyForcibly().onExit().join();
  }
}
