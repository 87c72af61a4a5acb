// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinResponse;
import io.rhizome.mesh.v1.JoinSeed;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.mesh.v1.PairingPurpose;
import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.cli.local.pairing.CodeRedeemer;
import io.rhizome.node.cli.options.OtherNodes;
import io.rhizome.node.daemon.upgrade.DataStamp;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.JoinText;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import io.rhizome.node.policy.join.JoinClient;
import io.rhizome.node.policy.pairing.PairingCode;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.text.ConfigException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome join}: creates a node directory and has a mesh enroll the node. */
@Command(
    name = "join",
    description = {
      "Add this machine to a mesh, with a pairing code or a token.",
      "With a code, the node goes where a plain `rhizome up` finds it, and starts at once. With a token, it goes into DIR. If DIR has that node already, the command succeeds."
    })
public final class JoinCommand implements Callable<Integer> {
  /** The entries that an interrupted join leaves, and the one that a new file system has. */
  private static final Pattern HARMLESS_ENTRIES =
      Pattern.compile("identity|policy|[.]*oldest-reader.*|[.]rhizome[.]yaml[.]tmp|lost[+]found");

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(
      index = "0",
      paramLabel = "CODE|TOKEN",
      description =
          "A code from `rhizome pair`, a token from `rhizome token create`, or - to read a token from standard input, which "
              + "keeps it out of the process list.")
  String token = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "ADDRESS|DIR",
      description =
          "After a code: the machine that made it, as HOST[:PORT], if that is on another network. After a token, the node's directory: absent, empty, or left by an interrupted join (default with "
              + "--service: /var/lib/rhizome/node).")
  @Nullable String place;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description =
          "The node's name (default: its site and a letter, such as ship-1-a, or else the host's name).")
  String name = "";

  @Option(
      names = "--label",
      paramLabel = "NAME=VALUE",
      description =
          "Choose a label value if the token allows several: region, security, site or tier.")
  Map<String, String> labels = new TreeMap<>();

  @Option(
      names = "--host",
      paramLabel = "HOST[:PORT]",
      description =
          "A fixed host name or address to advertise, with the port that a router forwards to the mesh port (default: the machine's current address, or "
              + "loopback if the seeds are on loopback).")
  String host = "";

  @Option(
      names = "--api-port",
      defaultValue = "8001",
      description = "Client gRPC port (default: ${DEFAULT-VALUE}).")
  int apiPort;

  @Option(
      names = "--http-port",
      defaultValue = "8000",
      description = "Client HTTP port (default: ${DEFAULT-VALUE}).")
  int httpPort;

  @Option(
      names = "--mesh-port",
      defaultValue = "7700",
      description = "Mesh port, TCP and UDP (default: ${DEFAULT-VALUE}).")
  int meshPort;

  @Option(names = "--up", description = "Start the node after joining, like `rhizome up DIR`.")
  boolean up;

  @Option(
      names = "--service",
      description =
          "Run the node as a systemd service, now and after every boot. Needs root with a token.")
  boolean service;

  @Option(
      names = "--no-upgrades",
      description = "Do not let the mesh's operators upgrade the program on this machine.")
  boolean noUpgrades;

  /** The token that the code has given. It serves again if the node's name is taken. */
  private @Nullable JoinToken redeemed;

  /** True if a plain {@code rhizome up} is to start the node of a token from now on. */
  private boolean recorded = true;

  /** Returns the command for a node that is not this machine's own, such as a temporary one. */
  public static JoinCommand unrecorded() {
    JoinCommand command = new JoinCommand();
    command.recorded = false;
    return command;
  }

  @Override
  public Integer call() throws Exception {
    if (service && up) {
      throw new ParameterException(spec.commandLine(), "give --service or --up, not both");
    }
    PrintWriter out = spec.commandLine().getOut();
    if (isCode()) {
      return pair(PairedMachine.ofThisUser(out));
    }
    Path givenDir = place == null ? null : Path.of(place);
    if (service) {
      SystemdService systemd = SystemdService.of(givenDir);
      // Checked first, because joining uses up the token.
      systemd.requireAvailable();
      if (hasJoined(systemd.directory())) {
        systemd.startUnlessRunning();
      } else {
        requireUnusedDirectory(systemd.directory());
        requireFreePorts();
        SystemdService.createParent(systemd.directory());
        if (join(systemd.directory())) {
          out.println("the service reads its proxy from " + systemd.keepProxy(System.getenv()));
        }
        systemd.start();
      }
      out.println("the service " + systemd.unit() + " runs, and starts at every boot");
      out.println("read its log with: journalctl -u " + systemd.unit());
      return 0;
    }
    Path dir = givenDir;
    if (dir == null) {
      throw new ParameterException(
          spec.commandLine(), "missing DIR; give a directory or --service");
    }
    if (!hasJoined(dir) && join(dir)) {
      out.println("it reaches the mesh through a proxy, so keep HTTPS_PROXY set whenever it runs");
    }
    if (recorded) {
      OtherNodes.ofThisUser().remember(dir);
    }
    if (!up) {
      out.println("start it with: rhizome up " + dir);
      return 0;
    }
    Path settings = dir.resolve(NodeConfig.FILE);
    return UpCommand.run(
        settings, ConfigReport.read(settings, System.getenv(), new TreeMap<>()), Map.of(), out);
  }

  /** Also takes a code that lacks a whole group, so that it gets the error for a code. */
  private boolean isCode() {
    return PairingCode.resembles(token) || token.matches("\\w{1,8}(-\\w{1,8}){1,3}");
  }

  /** Redeems the code for a token, joins with that, and runs the node. */
  private int pair(PairedMachine machine) throws Exception {
    CodeRedeemer redeemer = CodeRedeemer.parse(token, place == null ? "" : place);
    if (!labels.isEmpty()) {
      throw new ConfigException(
          "a code gives no labels; omit --label, or join with a token: `rhizome token create --label`");
    }
    var _ = advertisedHost();
    if (service) {
      machine.requireService();
    }
    Map<String, String> ports = new TreeMap<>();
    for (String kind : List.of("api", "http", "mesh")) {
      var given = spec.commandLine().getParseResult().matchedOption("--" + kind + "-port");
      if (given != null) {
        ports.put(kind + ".port", String.valueOf(given.<Object>getValue()));
      }
    }
    machine.join(name, host, ports, (dir, nodeName) -> enroll(redeemer, dir, nodeName));
    return service ? machine.runAsService() : machine.run();
  }

  private PairedMachine.Enrolled enroll(CodeRedeemer redeemer, Path dir, String nodeName)
      throws IOException, InterruptedException {
    Identity identity = Identity.loadOrCreate(dir.resolve("identity").resolve("node.key"));
    PrintWriter err = spec.commandLine().getErr();
    JoinToken joinToken = redeemed;
    if (joinToken == null) {
      joinToken = redeemer.redeem(identity, PairingPurpose.JOIN, nodeName, err).token();
      redeemed = joinToken;
    }
    NodeRuntime runtime = NodeRuntime.system();
    JoinClient.Joined joined =
        new JoinClient(identity, joinToken, new Tunnels(System.getenv(), runtime), runtime)
            .join(nodeName, Map.of(), err::println);
    saveEnrollments(dir, joined.response(), identity);
    noteUpgrades(joined.response());
    return new PairedMachine.Enrolled(
        joined.seed(),
        seeds(joinToken, joined),
        !noUpgrades && joined.response().getAllowsUpgrades());
  }

  /** Returns the main address of each seed, and the address that has worked. */
  private static List<Endpoint> seeds(JoinToken joinToken, JoinClient.Joined joined) {
    return Stream.concat(
            joinToken.getSeedsList().stream().map(JoinSeed::getAddress).map(Endpoint::parse),
            Stream.of(joined.seed()))
        .distinct()
        .toList();
  }

  /** Returns true if an earlier run has made this node. Throws if the directory has another. */
  private boolean hasJoined(Path dir) throws IOException {
    Path settings = dir.resolve(NodeConfig.FILE);
    if (!Files.exists(settings)) {
      return false;
    }
    String text = readToken();
    JoinToken joinToken = text.isEmpty() ? null : JoinText.parse(text);
    NodeConfig config = NodeConfig.load(settings, System.getenv(), new TreeMap<>());
    Optional<String> difference =
        noUpgrades && config.allowUpgrades()
            ? Optional.of("it has the setting upgrades.allow")
            : EarlierJoin.findDifference(
                config, joinToken, name, joinToken == null ? labels : claims(joinToken));
    if (difference.isPresent()) {
      throw new ConfigException(
          "%s is a node already, but %s; join with another directory, or first run `rhizome leave %1$s`"
              .formatted(dir, difference.get()));
    }
    spec.commandLine()
        .getOut()
        .println(
            "already joined as %s (%s); its settings stay"
                .formatted(config.name(), NodeSealing.nodeId(config.data())));
    return true;
  }

  /** Asks under one name after another. */
  private JoinClient.Joined requestEnrollment(
      JoinClient client, List<String> names, Map<String, String> claims) throws IOException {
    int last = names.size() - 1;
    for (int i = 0; ; ) {
      try {
        return client.join(names.get(i), claims, spec.commandLine().getErr()::println);
      } catch (JoinClient.RefusedException e) {
        if (i == last) {
          throw e;
        }
        // A seed gives no reason if it has not yet heard of the node that has just taken the name.
        i = e.isNameTaken() ? i + 1 : last;
      }
    }
  }

  /** Returns true if the node has joined through a proxy. */
  private boolean join(Path dir) throws IOException, InterruptedException {
    String advertised = advertisedHost();
    String text = readToken();
    if (text.isEmpty() && token.equals("-")) {
      throw new ConfigException("no token on standard input");
    }
    JoinToken joinToken = JoinText.parse(text);
    requireUnusedDirectory(dir);
    Identity identity = Identity.loadOrCreate(dir.resolve("identity").resolve("node.key"));
    Map<String, String> claims = claims(joinToken);
    List<String> names =
        name.isEmpty()
            ? MachineName.candidates(claims.get("site"), identity.nodeId())
            : List.of(name);
    NodeRuntime runtime = NodeRuntime.system();
    Tunnels tunnels = new Tunnels(System.getenv(), runtime);
    JoinClient.Joined joined =
        requestEnrollment(new JoinClient(identity, joinToken, tunnels, runtime), names, claims);
    // An interrupted run may have been enrolled under another of the names.
    String enrolled = saveEnrollments(dir, joined.response(), identity);
    String nodeName = name.isEmpty() ? enrolled : name;
    JoinBinding binding =
        JoinBinding.choose(advertised, joined.seed(), joined.response().getClientsOpen());
    // Written last: the configuration file marks the directory as complete.
    DurableFiles.replacePrivate(
        dir.resolve(NodeConfig.FILE),
        yaml(nodeName, seeds(joinToken, joined), binding, joined.response()));
    PrintWriter out = spec.commandLine().getOut();
    out.println("joined as " + nodeName + " (" + identity.nodeId() + ")");
    binding.advice(nodeName).forEach(out::println);
    noteUpgrades(joined.response());
    return tunnels.isTunnelled(joined.seed());
  }

  /** Returns {@code --host} without its port. */
  private String advertisedHost() {
    try {
      return host.isEmpty() ? "" : NodeConfig.Listen.parseAdvertised(host, 1).host();
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "--host takes HOST or HOST:PORT, such as gate.example:443: " + e.getMessage(), e);
    }
  }

  /** Keeps another program on these ports from being taken for the new node. */
  private void requireFreePorts() {
    Map<String, Integer> ports =
        new TreeMap<>(
            Map.of("--api-port", apiPort, "--http-port", httpPort, "--mesh-port", meshPort));
    ports.forEach((option, port) -> {
      try {
        new ServerSocket(port).close();
      } catch (IOException | IllegalArgumentException e) {
        throw new ConfigException(
            "cannot listen on port %d (%s); choose another with %s"
                .formatted(port, e.getMessage(), option),
            e);
      }
    });
  }

  private void noteUpgrades(JoinResponse response) {
    if (!noUpgrades && response.getAllowsUpgrades()) {
      spec.commandLine()
          .getErr()
          .println(
              "the mesh's operators may upgrade the program on this machine; to forbid that, set upgrades.allow to false");
    }
  }

  private String readToken() throws IOException {
    if (!token.equals("-")) {
      return token;
    }
    String line =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
    return line == null ? "" : line.trim();
  }

  /** Accepts an absent or empty directory, or one left by an interrupted join. */
  static void requireUnusedDirectory(Path dir) throws IOException {

    if (Files.isDirectory(dir)) {
      try (var entries = Files.list(dir)) {
        if (entries.anyMatch(
            entry -> !HARMLESS_ENTRIES.matcher(entry.getFileName().toString()).matches())) {
          throw new ConfigException(dir + " is not empty; give the node a directory of its own");
        }
      }
    }
  }

  /** Returns the requested labels plus those for which the token allows only one value. */
  private SortedMap<String, String> claims(JoinToken joinToken) {
    SortedMap<String, String> claims = new TreeMap<>(labels);
    joinToken
        .getLabelsMap()
        .forEach((label, claim) -> {
          if (claim.getValuesCount() == 1) {
            claims.putIfAbsent(label, claim.getValues(0));
          } else if (!claims.containsKey(label)) {
            throw new ConfigException(
                "the token allows several values; choose one: --label %s=%s"
                    .formatted(label, String.join("|", claim.getValuesList())));
          }
        });
    return claims;
  }

  /** Stores the mesh's members, and returns this node's name among them. */
  private static String saveEnrollments(Path dir, JoinResponse response, Identity identity)
      throws IOException {
    Enrollments enrollments =
        Enrollments.of(PolicyCodec.image(response.getEnrollments().toByteArray()).snapshot());
    if (!enrollments.isNode(identity.nodeId())) {
      throw new IOException(
          "the mesh accepted the join but does not list this node as enrolled; try again");
    }
    if (enrollments.isUpgradeFinished()) {
      DataStamp.shutOutLastRelease(dir);
    }
    StateDirectory policy = StateDirectory.open(dir).in("policy");
    new EnrollmentFile(policy).save(enrollments);
    if (!response.getEpoch().isEmpty()) {
      PolicyCopyFile.epochIn(policy)
          .save(PolicyCodec.encodeStored(PolicyCodec.epoch(response.getEpoch().toByteArray())));
    }
    FollowerPolicyStore.saveCopy(
        PolicyCopyFile.copyIn(policy),
        response.getVotersList().stream().map(id -> NodeId.of(id.toByteArray())).toList(),
        PolicyImage.EMPTY);
    return enrollments.name(identity.nodeId()).orElseThrow();
  }

  private String yaml(
      String nodeName, List<Endpoint> seeds, JoinBinding binding, JoinResponse response) {
    return new NodeYaml(
            nodeName,
            "",
            "",
            binding.mesh(),
            binding.clients(),
            host,
            new NodeYaml.Ports(apiPort, httpPort, meshPort),
            seeds,
            !noUpgrades && response.getAllowsUpgrades())
        .text();
  }
}
