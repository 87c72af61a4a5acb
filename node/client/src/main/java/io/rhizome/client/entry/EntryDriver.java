// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeAddress.Transport;
import io.rhizome.client.calls.PortProbe;
import io.rhizome.client.entry.EntryChoice.Fault;
import io.rhizome.gossip.NodeId;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ListEntriesRequest;
import io.rhizome.v1.ListEntriesResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs an {@link EntryChoice} with a clock, probes and connections. Public methods are thread-safe.
 * All others run in {@link #execute}, one at a time.
 *
 * @param <C> the connection that carries requests to one entry
 */
public final class EntryDriver<C> implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(EntryDriver.class);
  private static final long TICK_MILLIS = 250;
  private static final long ADDRESS_MILLIS = 1_000;

  /** The first handshake of a process may outlast a probe, on a slow machine or a thin link. */
  private static final int START_ATTEMPTS = 3;

  private final SynchronizationContext serial =
      new SynchronizationContext((thread, e) -> log.error("the choice of an entry failed", e));
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "rhizome-entries");
        thread.setDaemon(true);
        return thread;
      });
  private final NodeAddress seed;
  private final Credentials credentials;
  private final EntryTransport<C> transport;
  private final Consumer<String> report;
  private final @Nullable EntryFile file;
  private final KnownEntries known;
  private final EntryChoice choice;
  private final Map<Entry, EntryLink> probeLinks = new HashMap<>();
  private final Map<Entry, C> connections = new HashMap<>();
  private final Map<Entry, Answered> answered = new HashMap<>();
  private final Set<Entry> tried = new HashSet<>();
  private final Set<RoamingRequest<C>> requests = new LinkedHashSet<>();
  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private Set<InetAddress> addresses = LocalAddresses.read();
  private volatile @Nullable Entry reported;
  private String lastFailure = "probes get no answer";
  private int startAttempts;
  private boolean closed;

  /** The entries whose last answer refused the API key. */
  private final Set<Entry> refusing = new HashSet<>();

  /** What an entry's last answer has shown. */
  private record Answered(EntryPorts ports, @Nullable InetAddress local) {}

  private EntryDriver(
      NodeAddress seed,
      Credentials credentials,
      @Nullable Path state,
      EntryTransport<C> transport,
      Consumer<String> report)
      throws IOException {
    this.seed = withTransport(seed, credentials);
    this.credentials = credentials;
    this.transport = transport;
    this.report = report;
    file = state == null ? null : new EntryFile(state, seed.toString(), credentials);
    known = new KnownEntries(seed);
    if (file != null) {
      file.loadInto(known);
    }
    choice = new EntryChoice(known.entries(), System.nanoTime());
  }

  /**
   * Starts a driver. Unless it remembers entries, it first waits for the given node's list.
   *
   * @param state the file in which entries are remembered, or null
   * @param report is told of each change of the entry, and of a refused key
   * @throws ConfigException if no entry is remembered, and the given node is unreachable, is not
   *     trusted or refuses the key
   */
  public static <C> EntryDriver<C> start(
      NodeAddress seed,
      Credentials credentials,
      @Nullable Path state,
      EntryTransport<C> transport,
      Consumer<String> report)
      throws IOException {
    EntryDriver<C> driver = new EntryDriver<>(seed, credentials, state, transport, report);
    if (driver.known.areRemembered()) {
      driver.started.complete(null);
    }
    driver.every(TICK_MILLIS, () -> driver.execute(driver::advance));
    driver.every(ADDRESS_MILLIS, driver::readAddresses);
    try {
      driver.started.join();
      return driver;
    } catch (CompletionException e) {
      driver.close();
      throw new ConfigException(
          String.valueOf(Objects.requireNonNull(e.getCause()).getMessage()), e);
    }
  }

  /**
   * Detects plain text only on loopback and without a CA. Otherwise, whoever has the address in
   * another network could get the key.
   */
  private static NodeAddress withTransport(NodeAddress seed, Credentials credentials) {
    if (seed.transport() != Transport.DETECTED) {
      return seed;
    }
    boolean plain =
        credentials.known().authority() == null
            && KnownEntries.isLoopback(seed.endpoint())
            && !PortProbe.speaksTls(seed.endpoint());
    return new NodeAddress(seed.endpoint(), plain ? Transport.PLAIN : Transport.TLS, null);
  }

  private void every(long millis, Runnable task) {
    var _ = timer.scheduleWithFixedDelay(task, 0, millis, TimeUnit.MILLISECONDS);
  }

  void execute(Runnable task) {
    serial.execute(task);
  }

  /** Returns whether some entry answers. */
  public boolean hasEntry() {
    return reported != null;
  }

  /** Tries a known node at a further host. The claim needs no trust: the node must prove its id. */
  public void onAnnounced(NodeId node, String host) {
    execute(() -> {
      if (known.onAnnounced(node, host)) {
        onEntriesChanged();
        advance();
      }
    });
  }

  private void onEntriesChanged() {
    choice.setEntries(known.entries(), System.nanoTime());
    answered.keySet().retainAll(known.entries());
    tried.retainAll(known.entries());
    refusing.retainAll(known.entries());
  }

  private void readAddresses() {
    Set<InetAddress> now = LocalAddresses.read();
    execute(() -> {
      if (!now.equals(addresses)) {
        onAddresses(now);
      }
    });
  }

  /** A connection from an address that is gone would hang, and not fail. */
  private void onAddresses(Set<InetAddress> now) {
    answered.forEach((entry, last) -> {
      boolean open = probeLinks.containsKey(entry) || connections.containsKey(entry);
      InetAddress local = last.local();
      if (open && local != null && addresses.contains(local) && !now.contains(local)) {
        lastFailure = "this machine has lost its address " + local.getHostAddress();
        choice.onFailure(entry, Fault.UNREACHABLE, System.nanoTime());
      }
    });
    addresses = now;
    choice.onNetworkChange(System.nanoTime());
    advance();
  }

  private void advance() {
    if (closed) {
      return;
    }
    for (EntryChoice.Step step : choice.advance(System.nanoTime())) {
      if (step instanceof EntryChoice.Probe probe) {
        probe(probe.entry(), probe.wantsList());
      } else if (step instanceof EntryChoice.Evacuate silent) {
        List.copyOf(requests).forEach(request -> request.onSilent(silent.entry()));
      } else if (step instanceof EntryChoice.Disconnect ended) {
        disconnect(ended.entry());
      }
    }
    reportChange();
    List.copyOf(requests).forEach(RoamingRequest::sendIfWaiting);
  }

  private void reportChange() {
    Entry entry = choice.current().orElse(null);
    if (Objects.equals(entry, reported)) {
      return;
    }
    reported = entry;
    if (entry == null) {
      report.accept("no entry answers");
    } else {
      String site = site(entry).isEmpty() ? "" : " at site " + site(entry);
      report.accept("entry %s%s".formatted(entry, site));
    }
  }

  /** A learned entry must prove its key, except in a mesh that runs in plain text on loopback. */
  private NodeAddress address(Entry entry) {
    if (entry.id() == null) {
      return seed;
    }
    boolean plain =
        seed.transport() == Transport.PLAIN
            && KnownEntries.isLoopback(entry.endpoint())
            && known.isSeedAdvertised();
    return new NodeAddress(entry.endpoint(), plain ? Transport.PLAIN : Transport.TLS, null);
  }

  /** A doubted entry must show a trusted certificate, because its id proves no membership. */
  private Credentials credentials(Entry entry) {
    NodeId id = entry.id();
    return id == null || known.areDoubted() ? credentials : credentials.expecting(id);
  }

  private void probe(Entry entry, boolean wantsList) {
    EntryLink link =
        probeLinks.computeIfAbsent(entry, key -> new EntryLink(address(key), credentials(key)));
    link.probe(
        (wantsList ? known.listRequest().toBuilder() : ListEntriesRequest.newBuilder())
            .setMachine(transport.machineName())
            .build(),
        result ->
            execute(() -> {
              if (link.equals(probeLinks.get(entry))) {
                onProbed(entry, wantsList, result);
                advance();
              }
            }));
  }

  private void onProbed(Entry entry, boolean wantedList, EntryLink.Result result) {
    InetAddress ip = result.remote();
    Status status = result.status();
    if (ip == null || !result.isAnswer()) {
      Fault fault = result.isUntrusted() ? Fault.UNSUITABLE : Fault.UNREACHABLE;
      fail(entry, fault, String.valueOf(status.getDescription()));
      return;
    }
    ListEntriesResponse answer = result.answer();
    EntryPorts ports = ports(entry, ip, answer);
    if (transport.needsHttp() && ports.httpPort() == 0) {
      fail(
          entry,
          Fault.UNSUITABLE,
          entry + " offers no HTTP port to other machines; set its http.bind, and keep TLS on");
      return;
    }
    answered.put(entry, new Answered(ports, result.local()));
    choice.onAnswer(entry, System.nanoTime());
    reportRefusal(entry, status);
    if (answer != null && known.learn(entry, answer)) {
      onEntriesChanged();
      save();
    }
    if (answer == null) {
      started.completeExceptionally(new IOException(entry + ": " + status.getDescription()));
    } else if (wantedList && !started.isDone()) {
      // Queued behind the saving of the list.
      timer.execute(() -> started.complete(null));
    }
  }

  /** Reports once that an entry refuses the key. A refusal at the first start fails that start. */
  private void reportRefusal(Entry entry, Status status) {
    if (status.isOk()) {
      refusing.remove(entry);
    } else if (status.getCode() == Status.Code.UNAUTHENTICATED
        && started.isDone()
        && refusing.add(entry)) {
      report.accept(
          "%s refuses the API key (%s); use another, or pair again with a code from `rhizome pair`"
              .formatted(entry, status.getDescription()));
    }
  }

  private EntryPorts ports(Entry entry, InetAddress ip, @Nullable ListEntriesResponse answer) {
    NodeAddress grpc = address(entry);
    boolean tls = grpc.transport() == Transport.TLS;
    if (answer == null) {
      // A refusal does not name the HTTP port. By default it is the one below the gRPC port.
      return new EntryPorts(grpc, credentials(entry), ip, entry.endpoint().port() - 1, tls);
    }
    int httpPort = tls && !answer.getHttpTls() ? 0 : answer.getHttpPort();
    return new EntryPorts(grpc, credentials(entry), ip, httpPort, answer.getHttpTls());
  }

  private void save() {
    EntryFile target = file;
    if (target != null) {
      String text = known.toText();
      timer.execute(() -> target.save(text));
    }
  }

  private void fail(Entry entry, Fault fault, String reason) {
    lastFailure = reason;
    choice.onFailure(entry, fault, System.nanoTime());
    if (entry.id() == null) {
      started.completeExceptionally(new IOException(reason));
    }
  }

  private void disconnect(Entry entry) {
    tried.add(entry);
    EntryLink link = probeLinks.remove(entry);
    if (link != null) {
      link.close();
    }
    C connection = connections.remove(entry);
    if (connection != null) {
      transport.close(connection);
    }
    List.copyOf(requests).forEach(request -> request.onDisconnected(entry));
    if (!started.isDone() && known.entries().size() == 1 && ++startAttempts == START_ATTEMPTS) {
      started.completeExceptionally(
          new IOException(
              "no answer from %s in time; give the gRPC port of a node that is not behind a NAT, and the mesh's CA"
                  .formatted(entry)));
    }
  }

  void add(RoamingRequest<C> request) {
    requests.add(request);
    choice.onDemand(System.nanoTime());
  }

  void remove(RoamingRequest<C> request) {
    requests.remove(request);
  }

  /** Returns the best entry among those that are wanted by their address and site. */
  Optional<Entry> best(BiPredicate<Entry, String> wanted) {
    return closed
        ? Optional.empty()
        : choice.best(entry -> answered.containsKey(entry) && wanted.test(entry, site(entry)));
  }

  /** Counts a request at an entry, until {@link #end}. */
  C begin(Entry entry) {
    choice.onRequestBegun(entry, System.nanoTime());
    return connections.computeIfAbsent(
        entry, key -> transport.open(Objects.requireNonNull(answered.get(key)).ports()));
  }

  void end(Entry entry) {
    choice.onRequestEnded(entry, System.nanoTime());
  }

  void onHeard(Entry entry) {
    choice.onHeard(entry, System.nanoTime());
  }

  void onUnreachable(Entry entry, String reason) {
    fail(entry, Fault.REQUEST, reason);
    serial.executeLater(this::advance);
  }

  boolean isSameNode(Entry one, Entry other) {
    return known.isSameNode(one, other);
  }

  String site(Entry entry) {
    return known.site(entry);
  }

  /** Returns the sites of the entries, except of those that this client has never reached. */
  List<String> sites() {
    return known.entries().stream()
        .filter(entry -> answered.containsKey(entry) || !tried.contains(entry))
        .map(this::site)
        .distinct()
        .toList();
  }

  List<String> unrepeatableModels() {
    return known.unrepeatableModels();
  }

  String lastFailure() {
    return lastFailure;
  }

  boolean isClosed() {
    return closed;
  }

  /** Closes all connections. Open requests fail. */
  @Override
  public void close() {
    execute(() -> {
      closed = true;
      lastFailure = "the client is closed";
      timer.shutdown();
      List.copyOf(probeLinks.keySet()).forEach(this::disconnect);
      List.copyOf(connections.keySet()).forEach(this::disconnect);
      List.copyOf(requests).forEach(RoamingRequest::sendIfWaiting);
    });
  }
}
