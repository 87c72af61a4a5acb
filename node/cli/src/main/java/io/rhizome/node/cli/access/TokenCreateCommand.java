// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.google.protobuf.ByteString;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.Claim;
import io.rhizome.mesh.v1.JoinSeed;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.node.cli.options.Expiry;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.JoinText;
import io.rhizome.node.policy.enrollment.ProtectionBody;
import io.rhizome.node.policy.enrollment.TokenBody;
import io.rhizome.node.policy.enrollment.TokenKey;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome token create}: creates and prints a join token. */
@Command(
    name = "create",
    description = "Create and print a join token. Anyone who has it can add a node.")
final class TokenCreateCommand implements Callable<Integer> {

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();
  @Mixin RightsOptions limits = new RightsOptions();

  @Option(
      names = "--uses",
      defaultValue = "1",
      paramLabel = "N",
      description = "The number of nodes that may join (default: ${DEFAULT-VALUE}).")
  int uses;

  @Option(
      names = "--expires",
      defaultValue = "1h",
      paramLabel = "DURATION",
      description = "The token's lifetime, such as 30m, 12h, 7d (default: ${DEFAULT-VALUE}).")
  String expires = "1h";

  @Option(
      names = "--label",
      paramLabel = "NAME=VALUE[,VALUE]",
      description =
          "A label for joining nodes: region, security, site or tier. If several values are "
              + "given, the node chooses one.")
  Map<String, String> labels = new TreeMap<>();

  /** The rights that the options start from. */
  NodeRights usualRights = NodeRights.ALL;

  @Override
  public Integer call() throws IOException {
    print(create());
    return 0;
  }

  /** Commits a new token, and returns its text. */
  String create() throws IOException {
    SortedMap<String, List<String>> claims = new TreeMap<>();
    labels.forEach((label, values) -> claims.put(label, List.of(values.split(",", -1))));
    byte[] secret = TokenKey.newSeed();
    TokenKey key = new TokenKey(secret);
    Instant until = Instant.now().plus(Expiry.after(expires)).truncatedTo(ChronoUnit.SECONDS);
    NodeRights rights = limits.applyTo(usualRights);
    TokenBody body;
    try {
      body = new TokenBody(until.toEpochMilli(), Bytes.of(key.publicKey()), claims, uses, rights);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(String.valueOf(e.getMessage()), e);
    }
    try (PolicyView view = policy.openExcerpt();
        NodeClient client = policy.node.connect()) {
      TokenSeeds seeds =
          TokenSeeds.choose(
              withoutOtherPrivateSites(client.nodes(), claims.getOrDefault("site", List.of())));
      JoinToken.Builder token =
          JoinToken.newBuilder()
              .setMesh(view.mesh())
              .setSecret(ByteString.copyFrom(secret))
              .setExpiresMillis(body.expiresMillis())
              .addAllSeeds(seeds.nodes().stream().map(TokenCreateCommand::seed).toList());
      ProtectionBody.in(view.snapshot())
          .ifPresent(
              root -> token.setProtection(ByteString.copyFrom(root.fingerprint().toArray())));
      claims.forEach((label, values) ->
          token.putLabels(label, Claim.newBuilder().addAllValues(values).build()));
      view.propose(
          List.of(Change.put(EnrollmentKind.TOKEN.key(key.id()), body.text(), Change.ABSENT)));
      seeds.limit().ifPresent(limit -> spec.commandLine().getErr().println("note: " + limit));
      return JoinText.of(token.build());
    }
  }

  /**
   * Leaves out the nodes of other sites that only dial out, which the new node would keep calling
   * in vain.
   */
  private static List<NodeInfo> withoutOtherPrivateSites(List<NodeInfo> nodes, List<String> sites) {
    List<NodeInfo> useful =
        nodes.stream()
            .filter(node ->
                NodeChoice.isUp(node)
                    && (node.getRelaysCount() == 0
                        || sites.contains(node.getLabelsOrDefault("site", ""))))
            .toList();
    return sites.isEmpty() || useful.isEmpty() ? nodes : useful;
  }

  static String idOf(String text) {
    return new TokenKey(JoinText.parse(text).getSecret().toByteArray()).id();
  }

  /** Prints a token that has this command's uses and rights. */
  void print(String text) {
    String id = idOf(text);
    Instant until = Instant.ofEpochMilli(JoinText.parse(text).getExpiresMillis());
    NodeRights rights = limits.applyTo(usualRights);
    var out = spec.commandLine().getOut();
    if (policy.json) {
      out.println(
          Json.document(
              Json.MAPPER
                  .createObjectNode()
                  .put("id", id)
                  .put("expires", until.toString())
                  .put("uses", uses)
                  .put("rights", rights.text())
                  .put("token", text)));
      return;
    }
    // Only the token goes to standard output, so that it can be piped.
    spec.commandLine()
        .getErr()
        .println(
            "token %s enrolls %d node(s) until %s%s; on the new machine: rhizome join TOKEN DIR%s"
                .formatted(
                    id,
                    uses,
                    until,
                    rights.equals(NodeRights.ALL) ? "" : " (" + rights.text() + ")",
                    labelChoices()));
    out.println(text);
  }

  /** Returns the options that {@code join} needs for labels with several values. */
  private String labelChoices() {
    return labels.entrySet().stream()
        .filter(label -> label.getValue().contains(","))
        .map(label -> " --label " + label.getKey() + "=VALUE")
        .collect(Collectors.joining());
  }

  private static JoinSeed seed(NodeInfo node) {
    return JoinSeed.newBuilder()
        .setAddress(node.getMeshAddress())
        .addAllOtherHosts(MemberAddresses.otherHosts(node.getLabelsMap()))
        .setNode(ByteString.copyFrom(NodeId.parse(node.getNodeId()).bytes()))
        .build();
  }
}
