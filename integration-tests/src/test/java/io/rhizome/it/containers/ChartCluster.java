// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.containers;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.model.Network.Ipam;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.containers.ChartPod.Attachment;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.testcontainers.containers.Network;

/**
 * The pods of one release on networks of their own, in place of a cluster. Each pod gets a new IP
 * at each start, which other clusters cannot reach. The name of the Service for clients leads to
 * the pods that are ready. Not thread-safe.
 */
final class ChartCluster implements AutoCloseable {
  /** The first three bytes of the addresses on the network between clusters. */
  static final String INTERNET = "10.213.0.";

  private static final Duration LIMIT = Duration.ofMinutes(4);
  private static final int FIRST_HOST = 10;

  final ChartRelease release;
  private final Path directory;
  private final int number;
  private final Network internet;
  private final Network podNetwork;
  private final Network serviceNetwork;
  private final Map<Integer, ChartPod> pods = new ConcurrentSkipListMap<>();
  private final Map<Integer, PublicPortClient> clients = new ConcurrentSkipListMap<>();
  private final AtomicInteger nextHost = new AtomicInteger(FIRST_HOST);

  /** Creates cluster {@code number}, from 1 to 9, without pods. */
  ChartCluster(ChartRelease release, Path directory, int number, Network internet) {
    this.release = release;
    this.directory = directory.resolve("cluster-" + number);
    this.number = number;
    this.internet = internet;
    podNetwork = network(podPrefix());
    serviceNetwork = network(servicePrefix());
  }

  /** Returns a network without a route to any other. */
  static Network network(String prefix) {
    Ipam ipam = new Ipam().withConfig(new Ipam.Config().withSubnet(prefix + "0/24"));
    return Network.builder()
        .createNetworkCmdModifier(network -> network.withInternal(true).withIpam(ipam))
        .build();
  }

  /** Returns the lasting address of a pod between clusters, such as that of its load balancer. */
  static String outsideAddress(int cluster, int ordinal) {
    return INTERNET + (10 * cluster + ordinal);
  }

  private String podPrefix() {
    return "10.213." + number + ".";
  }

  private String servicePrefix() {
    return "10.213.10" + number + ".";
  }

  /** Returns the directory of a pod's persistent volumes. */
  Path claims(int ordinal) {
    return directory.resolve("claims-" + ordinal);
  }

  private int replicas() {
    return release.object("StatefulSet").at("/spec/replicas").asInt();
  }

  ChartPod pod(int ordinal) {
    return Objects.requireNonNull(pods.get(ordinal));
  }

  PublicPortClient client(int ordinal) {
    return Objects.requireNonNull(clients.get(ordinal));
  }

  List<PublicPortClient> clients() {
    return new ArrayList<>(clients.values());
  }

  /** Starts all pods at once, as kubelets do after a power cut, and waits for their probes. */
  void startAtOnce() throws InterruptedException, ExecutionException {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      CompletionService<Integer> starts = new ExecutorCompletionService<>(threads);
      for (int ordinal = 0; ordinal < replicas(); ordinal++) {
        int own = ordinal;
        var _ =
            starts.submit(() -> {
              start(own);
              return own;
            });
      }
      for (int i = 0; i < replicas(); i++) {
        starts.take().get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  /** Starts each pod once the one before it is ready, as the StatefulSet does. */
  void startInOrder() throws IOException, GeneralSecurityException {
    for (int ordinal = 0; ordinal < replicas(); ordinal++) {
      start(ordinal);
    }
  }

  /** Ends all pods without warning, as a power cut does. Their volumes stay. */
  void killAll() {
    List.copyOf(pods.keySet()).forEach(this::remove);
  }

  /** Starts a pod, and waits for its probes. */
  void start(int ordinal) throws IOException, GeneralSecurityException {
    String name = release.object("StatefulSet").at("/metadata/name").asText() + "-" + ordinal;
    int host = nextHost.getAndIncrement();
    ChartPod pod =
        new ChartPod(
            release,
            release.object("StatefulSet"),
            name,
            claims(ordinal),
            List.of(
                new Attachment(podNetwork, podPrefix() + host, release.dnsNames(name)),
                new Attachment(internet, outsideAddress(number, ordinal), List.of()),
                new Attachment(serviceNetwork, servicePrefix() + host, List.of())));
    pods.put(ordinal, pod);
    pod.start();
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      awaitProbe(pod, pod.container().path(probe));
    }
    pod.detach(serviceNetwork);
    pod.attach(
        new Attachment(serviceNetwork, servicePrefix() + host, List.of(release.serviceName())));
    clients.put(ordinal, connect(pod, ordinal));
  }

  /** Runs the hooks in their order, as Helm does. A Job that fails ends the run. */
  void runHooks() throws IOException {
    for (JsonNode hook : release.hooks()) {
      if (hook.path("kind").asText().equals("Job")) {
        runJob(hook);
      } else {
        release.create(hook);
      }
    }
  }

  private void runJob(JsonNode hook) throws IOException {
    Attachment own =
        new Attachment(serviceNetwork, servicePrefix() + nextHost.getAndIncrement(), List.of());
    try (ChartPod job =
        new ChartPod(release, hook, "job", directory.resolve("job"), List.of(own))) {
      job.complete();
    }
  }

  /** Removes a pod, and kills it if it still runs. */
  void remove(int ordinal) {
    client(ordinal).close();
    clients.remove(ordinal);
    pod(ordinal).close();
    pods.remove(ordinal);
  }

  /** Connects to a pod. With TLS, verifies it as the Service against the mesh's CA. */
  private PublicPortClient connect(ChartPod pod, int ordinal) throws IOException {
    if (pod.container().at("/readinessProbe/httpGet/scheme").asText().equals("HTTP")) {
      return new PublicPortClient(pod.address(), 8001);
    }
    Path authority = claims(ordinal).resolve("data/node/ca.pem");
    return new PublicPortClient(
        NettyChannelBuilder.forAddress(pod.address(), 8001)
            .overrideAuthority(release.serviceName())
            .sslContext(GrpcSslContexts.forClient().trustManager(authority.toFile()).build()));
  }

  /** Waits for a probe to pass. Like a kubelet, it sends no key and verifies no certificate. */
  private static void awaitProbe(ChartPod pod, JsonNode probe) throws GeneralSecurityException {
    JsonNode get = probe.path("httpGet");
    JsonNode port =
        pod.container()
            .path("ports")
            .valueStream()
            .filter(named -> named.path("name").equals(get.path("port")))
            .findFirst()
            .orElseThrow();
    URI uri =
        URI.create(
            "%s://%s:%s%s"
                .formatted(
                    get.path("scheme").asText().toLowerCase(Locale.ROOT),
                    pod.address(),
                    port.path("containerPort"),
                    get.path("path").asText()));
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    HttpClient http = HttpClient.newBuilder().sslContext(tls).build();
    HttpRequest request = HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(10)).build();
    int successes = probe.path("successThreshold").asInt(1);
    Awaitility.await(uri.toString())
        .during(Duration.ofSeconds((successes - 1) * probe.path("periodSeconds").asLong()))
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(
            () -> http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200);
  }

  String logs() {
    return String.join("", pods.values().stream().map(ChartPod::log).toList());
  }

  @Override
  public void close() {
    clients.values().forEach(PublicPortClient::close);
    pods.values().forEach(ChartPod::close);
    podNetwork.close();
    serviceNetwork.close();
  }
}
