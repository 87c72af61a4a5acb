// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.text.Printable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A node's configuration. Each value's YAML key is its record path: {@code mesh().port()} is {@code
 * mesh.port}, which {@code RHIZOME_MESH_PORT} and {@code --set mesh.port=7710} override.
 *
 * @param name {@code node.name}; empty to use the name in the roster
 * @param data {@code data}; the node's directory, absolute
 * @param identity the mesh's bootstrap files
 * @param mesh the TCP and UDP port for peers
 * @param api the gRPC port for clients
 * @param apiPlaintext {@code api.plaintext}; disables TLS on the gRPC port; true by default on
 *     loopback without a certificate
 * @param apiTrustsLoopback true if {@code api.bind} is {@code auto} and the port leaves loopback;
 *     callers on loopback then need neither TLS nor a key
 * @param apiTlsPort {@code api.tlsPort}; an additional TLS port on the same address; 0 for none
 * @param apiCertificate the gRPC port's certificate; null for the node's own
 * @param allowModelControl {@code api.allowModelControl}; lets clients load and unload models over
 *     gRPC and REST
 * @param http the HTTP port for clients
 * @param seeds {@code seeds}; mesh addresses to join through, which may include this node's
 * @param discover {@code mesh.discover}; whether the node uses multicast DNS
 * @param labels {@code labels}; custom labels; region, site and tier are set at admission instead
 * @param executor model execution settings
 * @param engines {@code engines}; engines in addition to those attached at run time
 * @param engineSearch the search for engines on loopback
 * @param request per-request limits
 * @param transfer model download limits
 * @param power the machine's rated power draw
 * @param telemetry tracing and logging settings
 * @param policy policy replication settings
 * @param jobs batch job settings
 * @param plugins {@code plugins}; the absolute paths of jars with routers and placement rules
 * @param frigate the port for Frigate's ZeroMQ detector
 * @param storage the protection of the data directory
 * @param allowUpgrades {@code upgrades.allow}; lets the mesh's operators replace this node's
 *     program
 */
public record NodeConfig(
    String name,
    Path data,
    IdentityFiles identity,
    Listen mesh,
    Listen api,
    boolean apiPlaintext,
    boolean apiTrustsLoopback,
    int apiTlsPort,
    @Nullable PemFiles apiCertificate,
    boolean allowModelControl,
    Http http,
    List<Endpoint> seeds,
    Discover discover,
    SortedMap<String, String> labels,
    Workers executor,
    List<EngineEntry> engines,
    EngineSearch engineSearch,
    RequestLimits request,
    Transfer transfer,
    Power power,
    Telemetry telemetry,
    Policy policy,
    Jobs jobs,
    List<Path> plugins,
    Frigate frigate,
    Storage storage,
    boolean allowUpgrades) {
  /** The default file name. */
  public static final String FILE = "rhizome.yaml";

  private static final int DEFAULT_REQUEST_BYTES = 16 << 20;

  private static final String LOOPBACK = "127.0.0.1";
  private static final String AUTO = "auto";
  private static final List<String> RESERVED = List.of("name", "region", "site", "tier");
  private static final Pattern ORIGIN = Pattern.compile("\\*|https?://[^/,\\s]+");
  private static final int MAX_LABELS = 16;
  private static final int MAX_LABEL_CHARACTERS = 64;

  public NodeConfig {
    seeds = List.copyOf(seeds);
    engines = List.copyOf(engines);
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
  }

  /**
   * The absolute paths of the mesh's bootstrap files.
   *
   * @param roster {@code identity.roster}
   * @param meshKey {@code identity.meshKey}
   * @param authority {@code identity.authority}; the key of the mesh's CA, which may be absent;
   *     null if only operators certify this node
   */
  public record IdentityFiles(Path roster, Path meshKey, @Nullable Path authority) {}

  /**
   * The search for engines on loopback.
   *
   * @param ports {@code engineSearch.ports}; empty for no search, as while {@code engines} is set
   * @param repeat {@code engineSearch.repeat}; false to search only at the start
   */
  public record EngineSearch(List<Integer> ports, boolean repeat) {
    public EngineSearch {
      ports = List.copyOf(ports);
    }
  }

  /** The use of multicast DNS. A node on loopback never uses it. */
  public enum Discover {
    /** The node uses it in a private network, if it has peers or clients to be found by. */
    AUTO,
    /** The node uses it in any network. */
    MDNS,
    NONE
  }

  /**
   * A listening port.
   *
   * @param bind {@code .bind}; the address to listen on
   * @param port {@code .port}; 0 for any free port
   * @param advertise {@code .advertise}; the host that others connect to, with a port if that
   *     differs; empty for the machine's current address
   */
  public record Listen(String bind, int port, String advertise) {
    /** Returns the advertised endpoint, given the machine's current address. */
    public Endpoint advertised(String machine) {
      return parseAdvertised(advertise.isEmpty() ? machine : advertise, port);
    }

    /**
     * Reads {@code HOST} or {@code HOST:PORT}. An IPv6 address needs brackets before a port.
     *
     * @throws IllegalArgumentException if the text is neither
     */
    public static Endpoint parseAdvertised(String text, int usualPort) {
      if (!text.matches("[^\\s/@,]+")) {
        throw new IllegalArgumentException("expected HOST or HOST:PORT, got '" + text + "'");
      }
      if (text.matches("\\[.*]")) {
        return new Endpoint(text.substring(1, text.length() - 1), usualPort);
      }
      boolean hasPort = text.startsWith("[") || text.chars().filter(c -> c == ':').count() == 1;
      return hasPort ? Endpoint.parse(text) : new Endpoint(text, usualPort);
    }

    /** True if the port listens on every address. */
    public boolean onAny() {
      return bind.equals("0.0.0.0") || bind.equals("::");
    }

    /** True if the port listens on every address, those of IPv6 included. */
    public boolean onAnyIpv6() {
      return bind.equals("::");
    }

    /** True if only this machine reaches the port. */
    public boolean onLoopback() {
      return isLoopback(bind);
    }
  }

  /**
   * The absolute paths of an operator-provided certificate.
   *
   * @param certificate {@code .certificate}; the PEM chain, leaf first
   * @param key {@code .key}; the PEM private key; defaults to the certificate file
   */
  public record PemFiles(Path certificate, Path key) {}

  /**
   * The HTTP port.
   *
   * @param bind {@code http.bind}; the address to listen on
   * @param port {@code http.port}; 0 for any free one
   * @param plaintext {@code http.plaintext}; as for the gRPC port
   * @param trustsLoopback as for the gRPC port
   * @param certificate the certificate of the port; null for the node's own
   * @param corsOrigins {@code http.corsOrigins}; origins whose pages may call it from a browser
   *     ({@code https://app.example}, or {@code *} for all); empty for none
   * @param containers {@code http.containers}; whether this machine's containers count as its
   *     programs
   * @param trustsProxies whether {@code http.proxiedClients} is open, for both ports
   */
  public record Http(
      String bind,
      int port,
      boolean plaintext,
      boolean trustsLoopback,
      @Nullable PemFiles certificate,
      List<String> corsOrigins,
      boolean containers,
      boolean trustsProxies) {
    public Http {
      corsOrigins = List.copyOf(corsOrigins);
    }

    /** True if only this machine reaches the port. */
    public boolean onLoopback() {
      return isLoopback(bind);
    }
  }

  /**
   * The executor of models.
   *
   * @param workers {@code executor.workers}; how many requests run at once, 0 for one per core
   * @param queue {@code executor.queue}; how many more may wait
   * @param device {@code executor.device}; the device of models for which none was chosen
   * @param onnxLibraries {@code executor.onnxLibraries}; a directory with ONNX Runtime's libraries
   *     for CUDA; null for those that come with this installation
   * @param llamaServer {@code executor.llamaServer}; runs GGUF models; null to search the PATH
   * @param gpuLibraries {@code executor.gpuLibraries}; null for {@code gpu} in {@code data}
   */
  public record Workers(
      int workers,
      int queue,
      DeviceChoice device,
      @Nullable Path onnxLibraries,
      @Nullable Path llamaServer,
      @Nullable Path gpuLibraries) {}

  /** Returns the executor's settings, with the defaults that depend on this machine filled in. */
  public ExecutorConfig executorConfig() {
    return new ExecutorConfig(
        executor.workers() == 0 ? Runtime.getRuntime().availableProcessors() : executor.workers(),
        executor.queue(),
        executor.onnxLibraries(),
        executor.llamaServer(),
        Objects.requireNonNullElse(executor.gpuLibraries(), data.resolve("gpu")));
  }

  /**
   * Per-request limits.
   *
   * @param defaultTimeout {@code request.defaultTimeout}; applies if the client sends no deadline
   * @param maxBytes {@code request.maxBytes}; the largest encoded message
   * @param streamIdleTimeout {@code request.streamIdleTimeout}; ends a stream that is idle this
   *     long
   */
  public record RequestLimits(Duration defaultTimeout, int maxBytes, Duration streamIdleTimeout) {}

  /**
   * Policy replication settings.
   *
   * @param replaceVoterAfter {@code policy.replaceVoterAfter}; the time after which an unreachable
   *     voter is replaced
   */
  public record Policy(Duration replaceVoterAfter) {}

  /**
   * Batch job settings.
   *
   * @param enabled {@code jobs.enabled}; whether the node takes part in its site's jobs
   * @param port {@code jobs.port}; the job store's discovery port, open while the store is;
   *     defaults to {@code mesh.port} + 1
   * @param dataPort {@code jobs.dataPort}; the job store's data port; defaults to {@code mesh.port}
   *     + 2
   * @param maxBytes {@code jobs.maxBytes}; the limit on all job inputs on this node
   * @param forced {@code jobs.forced}; also syncs every claim and result to disk
   * @param forgetNodeAfter {@code jobs.forgetNodeAfter}; the time after which a site of three or
   *     more nodes drops an absent node
   */
  public record Jobs(
      boolean enabled,
      int port,
      int dataPort,
      long maxBytes,
      boolean forced,
      Duration forgetNodeAfter) {}

  /**
   * The port for Frigate's ZeroMQ detector.
   *
   * @param bind {@code frigate.bind}; the address to listen on
   * @param port {@code frigate.port}; 0 for none
   * @param model {@code frigate.model}; the model, alias or pipeline that detects objects
   * @param labels {@code frigate.labels}; a copy of Frigate's label map; null for its default
   */
  public record Frigate(String bind, int port, String model, @Nullable Path labels) {
    /** True if only this machine reaches the port. */
    public boolean onLoopback() {
      return isLoopback(bind);
    }
  }

  /**
   * The protection of the data directory.
   *
   * @param sealKey {@code storage.sealKey}; the key that seals secrets; null for systemd's
   *     credential, or none
   * @param encrypted {@code storage.encrypted}; whether the device is encrypted; null to detect it
   */
  public record Storage(@Nullable Path sealKey, @Nullable Boolean encrypted) {}

  /**
   * Model download limits.
   *
   * @param maxRate {@code transfer.maxRate}; bytes per second, 0 for no limit
   */
  public record Transfer(long maxRate) {}

  /**
   * The machine's rated power draw.
   *
   * @param idleWatts {@code power.idleWatts}; the draw without load
   * @param maxWatts {@code power.maxWatts}; the draw at full load, 0 if unknown
   */
  public record Power(int idleWatts, int maxWatts) {}

  /**
   * Tracing and logging settings.
   *
   * @param otlp {@code telemetry.otlp}; the OTLP/HTTP collector, such as {@code
   *     http://collector:4318}; empty to disable tracing
   * @param otlpCa {@code telemetry.otlpCa}; the PEM file that verifies the collector; null for this
   *     machine's authorities
   * @param jsonLogs true if {@code log.format} is {@code json}
   * @param statsd {@code telemetry.statsd}; the StatsD server, or null for none
   * @param statsdFlavor {@code telemetry.statsdFlavor}; that server's dialect
   * @param drift {@code telemetry.drift}; false if the node samples no requests for drift
   */
  public record Telemetry(
      String otlp,
      @Nullable Path otlpCa,
      boolean jsonLogs,
      @Nullable Endpoint statsd,
      String statsdFlavor,
      boolean drift) {}

  /**
   * Reads the file, then applies the environment, then flags.
   *
   * @param file the YAML file; relative paths are resolved against its directory
   * @param flags values by dotted key
   * @throws ConfigException naming the line, variable or flag, the key and the remedy
   */
  public static NodeConfig load(
      Path file, Map<String, String> environment, SortedMap<String, String> flags)
      throws IOException {
    return ConfigReport.read(file, environment, flags).config();
  }

  static NodeConfig read(Settings settings, Path base) {
    Listen mesh = listen(settings, "mesh", 7700);
    List<EngineEntry> engines = settings.engines("engines");
    return new NodeConfig(
        settings.name("node.name"),
        settings.path("data", ".", base),
        new IdentityFiles(
            settings.path("identity.roster", "roster.yaml", base),
            settings.path("identity.meshKey", "mesh.key", base),
            settings.optionalPath("identity.authority", base)),
        mesh,
        listen(settings, "api", 8001),
        plaintext(settings, "api"),
        trustsLoopback(settings, "api"),
        tlsPort(settings),
        certificate(settings, "api", base),
        settings.flag("api.allowModelControl", false),
        http(settings, base),
        settings.endpoints("seeds"),
        Discover.valueOf(
            settings
                .choice("mesh.discover", List.of("auto", "mdns", "none"))
                .toUpperCase(Locale.ROOT)),
        labels(settings),
        new Workers(
            settings.number(
                "executor.workers", 0, 0, 1024, "a number from 0 (one per core) to 1024"),
            settings.number("executor.queue", 256, 1, 65536, "a number from 1 to 65536"),
            settings.device("executor.device"),
            settings.optionalPath("executor.onnxLibraries", base),
            settings.optionalPath("executor.llamaServer", base),
            settings.optionalPath("executor.gpuLibraries", base)),
        engines,
        engineSearch(settings, engines),
        new RequestLimits(
            settings.duration("request.defaultTimeout", Duration.ofSeconds(30)),
            largestRequest(settings),
            settings.duration("request.streamIdleTimeout", Duration.ofMinutes(10))),
        new Transfer(settings.rate("transfer.maxRate")),
        power(settings),
        new Telemetry(
            settings.url("telemetry.otlp"),
            settings.optionalPath("telemetry.otlpCa", base),
            settings.choice("log.format", List.of("text", "json")).equals("json"),
            settings.endpoint("telemetry.statsd"),
            settings.choice("telemetry.statsdFlavor", List.of("datadog", "telegraf", "etsy")),
            settings.flag("telemetry.drift", true)),
        new Policy(settings.duration("policy.replaceVoterAfter", Duration.ofSeconds(60))),
        jobs(settings, mesh.port()),
        plugins(settings, base),
        frigate(settings, base),
        storage(settings, base),
        settings.flag("upgrades.allow", false));
  }

  private static EngineSearch engineSearch(Settings settings, List<EngineEntry> engines) {
    Predicate<String> isPort =
        text -> text.matches("[1-9]\\d{0,4}") && Integer.parseInt(text) <= 65535;
    List<Integer> ports =
        settings.texts("engineSearch.ports", isPort, "a list of ports from 1 to 65535").stream()
            .filter(isPort)
            .map(Integer::valueOf)
            .distinct()
            .toList();
    return new EngineSearch(
        engines.isEmpty() ? ports : List.of(), settings.flag("engineSearch.repeat", true));
  }

  private static List<Path> plugins(Settings settings, Path base) {
    return settings
        .texts(
            "plugins", jar -> Files.isRegularFile(base.resolve(jar)), "a list of jars that exist")
        .stream()
        .map(jar -> base.resolve(jar).normalize())
        .toList();
  }

  private static Frigate frigate(Settings settings, Path base) {
    Frigate frigate =
        new Frigate(
            settings.text("frigate.bind", LOOPBACK),
            settings.port("frigate.port", 0),
            settings.text("frigate.model", "detection"),
            settings.optionalPath("frigate.labels", base));
    if (frigate.port() != 0 && !frigate.onLoopback()) {
      settings.warning(
          "frigate.bind",
          "Frigate's protocol has no keys and no TLS, so all who reach %s can run model '%s'; restrict port %d with a firewall"
              .formatted(frigate.bind(), frigate.model(), frigate.port()));
    }
    return frigate;
  }

  private static Storage storage(Settings settings, Path base) {
    String encrypted = settings.choice("storage.encrypted", List.of("detect", "true", "false"));
    return new Storage(
        settings.optionalPath("storage.sealKey", base),
        encrypted.equals("detect") ? null : Boolean.valueOf(encrypted));
  }

  private static int largestRequest(Settings settings) {
    long most = HeapShares.largestRequest(settings.heapBytes());
    int bytes = settings.bytes("request.maxBytes", (int) Math.min(DEFAULT_REQUEST_BYTES, most));
    if (bytes <= most) {
      return bytes;
    }
    String limit =
        "%dMiB with a Java heap of %dMiB; for %d bytes start the node with RHIZOME_HEAP=%s"
            .formatted(most >> 20, settings.heapBytes() >> 20, bytes, HeapShares.heapFor(bytes));
    // Files from `rhizome mesh init` spell out the default, and must also work with a small heap.
    if (bytes <= DEFAULT_REQUEST_BYTES) {
      settings.warning("request.maxBytes", "'request.maxBytes' is lowered to " + limit);
    } else {
      settings.problem("request.maxBytes", "'request.maxBytes' must be at most " + limit);
    }
    return (int) most;
  }

  private static Power power(Settings settings) {
    int max =
        settings.number(
            "power.maxWatts", 0, 0, 100_000, "a whole number of watts from 0 (unknown) to 100000");
    String expected = "a whole number of watts from 0 to 'power.maxWatts' (" + max + ")";
    return new Power(settings.number("power.idleWatts", 0, 0, max, expected), max);
  }

  private static Jobs jobs(Settings settings, int mesh) {
    return new Jobs(
        settings.flag("jobs.enabled", true),
        settings.port("jobs.port", mesh == 0 ? 0 : mesh + 1),
        settings.port("jobs.dataPort", mesh == 0 ? 0 : mesh + 2),
        settings.size("jobs.maxBytes", 4L << 30),
        settings.flag("jobs.forced", false),
        settings.duration("jobs.forgetNodeAfter", Duration.ofMinutes(5)));
  }

  private static Http http(Settings settings, Path base) {
    return new Http(
        bind(settings, "http"),
        settings.port("http.port", 8000),
        plaintext(settings, "http"),
        trustsLoopback(settings, "http"),
        certificate(settings, "http", base),
        settings.texts(
            "http.corsOrigins",
            ORIGIN.asMatchPredicate(),
            "a list of origins such as https://app.example, or *"),
        containers(settings),
        // Settings of release 0.6 may say warn.
        settings.choice("http.proxiedClients", List.of("keys", "open"), "warn").equals("open"));
  }

  private static boolean containers(Settings settings) {
    boolean wanted = settings.flag("http.containers", false);
    if (wanted && !isAuto(settings, "http")) {
      settings.problem(
          "http.containers", "'http.containers' needs 'http.bind: auto'; set that too");
    }
    return wanted;
  }

  private static @Nullable PemFiles certificate(Settings settings, String name, Path base) {
    Path certificate = settings.optionalPath(name + ".certificate", base);
    Path key = settings.optionalPath(name + ".key", base);
    if (certificate == null && key != null) {
      settings.problem(
          name + ".key",
          "'%s.key' needs the certificate that the key is for: set '%s.certificate'"
              .formatted(name, name));
    }
    return certificate == null ? null : new PemFiles(certificate, key == null ? certificate : key);
  }

  /**
   * Returns a port's listen address. For a client port, {@code auto} means every address, unless
   * the mesh port is on loopback or the port has no TLS.
   */
  private static String bind(Settings settings, String name) {
    if (name.equals("mesh") || !isAuto(settings, name)) {
      return settings.text(name + ".bind", LOOPBACK);
    }
    String mesh = bind(settings, "mesh");
    if (isLoopback(mesh) || settings.isTrue(name + ".plaintext")) {
      return LOOPBACK;
    }
    return mesh.contains(":") ? "::" : "0.0.0.0";
  }

  private static boolean isAuto(Settings settings, String name) {
    return settings.text(name + ".bind", LOOPBACK).equals(AUTO);
  }

  private static boolean trustsLoopback(Settings settings, String name) {
    return isAuto(settings, name) && !isLoopback(bind(settings, name));
  }

  /** Plaintext is the default only on loopback. Enabling it elsewhere causes a warning. */
  private static boolean plaintext(Settings settings, String name) {
    String bind = bind(settings, name);
    boolean onLoopback = isLoopback(bind);
    boolean certified = !settings.text(name + ".certificate", "").isEmpty();
    boolean plaintext = settings.flag(name + ".plaintext", onLoopback && !certified);
    if (plaintext && !onLoopback) {
      settings.warning(
          name + ".plaintext",
          "clients' keys and data cross the network at %s in the clear; without '%s.plaintext' this port speaks TLS"
              .formatted(bind, name));
    }
    return plaintext;
  }

  private static int tlsPort(Settings settings) {
    int port = settings.port("api.tlsPort", 0);
    if (port != 0 && !trustsLoopback(settings, "api") && !plaintext(settings, "api")) {
      settings.problem(
          "api.tlsPort",
          "'api.tlsPort' is for TLS beside plain text, but 'api.port' speaks TLS already; remove"
              + " it, or set 'api.plaintext' to true");
    }
    return port;
  }

  private static boolean isLoopback(String bind) {
    try {
      return InetAddress.getByName(bind).isLoopbackAddress();
    } catch (UnknownHostException e) {
      // Binding will report the error. Until then, assume that the port is exposed.
      return false;
    }
  }

  private static Listen listen(Settings settings, String name, int port) {
    String bind = bind(settings, name);
    boolean any = bind.equals("0.0.0.0") || bind.equals("::");
    String advertise = settings.text(name + ".advertise", any ? "" : bind);
    try {
      var _ = new Listen(bind, port, advertise).advertised(LOOPBACK);
    } catch (IllegalArgumentException e) {
      settings.problem(
          name + ".advertise",
          "'%s.advertise' must be HOST or HOST:PORT, such as gate.example:443: %s"
              .formatted(name, e.getMessage()));
      advertise = "";
    }
    return new Listen(bind, settings.port(name + ".port", port), advertise);
  }

  private static SortedMap<String, String> labels(Settings settings) {
    SortedMap<String, String> labels = new TreeMap<>();
    settings
        .below("labels.")
        .forEach((key, setting) -> {
          if (RESERVED.contains(key)) {
            settings.problem(
                setting,
                "label '%s' comes from the roster, where the node is enrolled; remove it here"
                    .formatted(key));
          } else if (key.length() > MAX_LABEL_CHARACTERS
              || setting.text().length() > MAX_LABEL_CHARACTERS
              || labels.size() == MAX_LABELS) {
            settings.problem(setting, "at most 16 labels of at most 64 characters each");
          } else if (Printable.firstControl(key + setting.text()).isPresent()) {
            settings.problem(
                setting, "label '%s' has a line end or another control character".formatted(key));
          } else {
            labels.put(key, setting.text());
          }
        });
    return labels;
  }
}
