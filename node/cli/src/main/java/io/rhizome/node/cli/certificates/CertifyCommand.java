// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Renewers;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StatusResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code rhizome node certify} issues certificates for the public ports of nodes. */
@Command(
    name = "certify",
    description = {
      "Issue node certificates, signed by the mesh's CA (ca.key next to the operator " + "key).",
      "Nodes install and renew them automatically. Clients verify them with ca.pem."
    })
public final class CertifyCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      arity = "0..*",
      paramLabel = "NODE",
      description = "Names or ids (default: all nodes that are up).")
  List<String> names = List.of();

  @Option(
      names = "--host",
      split = ",",
      paramLabel = "HOST",
      description =
          "Host names and addresses to certify in addition to the advertised one, such as a "
              + "load balancer's.")
  List<String> hosts = List.of();

  @Option(
      names = "--new-authority",
      description =
          "Create a CA if the mesh has none, or after you have deleted a stolen ca.key. Clients fail until they have the new ca.pem; `mesh replace-ca` gives them time.")
  boolean newAuthority;

  @Option(
      names = "--names",
      split = ",",
      paramLabel = "NAME",
      description =
          "With --new-authority: hosts, domains and address ranges that the new CA may sign for, besides those of the former one, *.local and private addresses.")
  List<String> scopeNames = List.of();

  @Option(
      names = "--due",
      description =
          "Renew only the certificates that expire within 60 days, lack their node's address or a node that renews them, or are not from the present CA, and keep their hosts. Made for a daily timer.")
  boolean due;

  @Option(
      names = "--no-renewal",
      description =
          "Issue certificates that end after 825 days, for all hosts, and that no node renews.")
  boolean noRenewal;

  /** New certificates keep the hosts of the earlier ones if this is true, as with {@code --due}. */
  private boolean keepHosts;

  /**
   * Certifies those of some nodes that have no certificate in policy, or one that no other node of
   * their site renews. They keep their hosts. Lists them on standard error.
   */
  public static void certifyLacking(
      CommandSpec spec, PolicyOption policy, List<String> nodeIds, String siteName)
      throws IOException {
    CertifyCommand certify = new CertifyCommand();
    certify.spec = spec;
    certify.policy = policy;
    certify.keepHosts = true;
    try (PolicyView view = policy.open()) {
      Renewers renewers = view.renewers();
      certify.names =
          nodeIds.stream()
              .filter(id ->
                  DueCertificates.isLacking(view.snapshot(), renewers, NodeId.parse(id), siteName))
              .toList();
    }
    if (!certify.names.isEmpty()) {
      certify.certify(spec.commandLine().getErr());
    }
  }

  @Override
  public Integer call() throws IOException {
    return certify(spec.commandLine().getOut());
  }

  /** Issues the certificates, and lists them on {@code out}. */
  private int certify(PrintWriter out) throws IOException {
    if (due && (newAuthority || !hosts.isEmpty() || !names.isEmpty())) {
      throw new ConfigException(
          "--due finds the nodes and hosts itself; omit NODE, --host and --new-authority");
    }
    if (!scopeNames.isEmpty() && !newAuthority) {
      throw new ConfigException(
          "--names needs --new-authority, because a CA's names are fixed; to add a host to a certificate, use --host");
    }
    Path directory = policy.node.operator.file().resolveSibling("");
    AuthorityChange change = new AuthorityChange(directory);
    if (!change.isUnderWay()) {
      requireAuthority(directory.resolve(MeshAuthority.KEY_FILE));
    } else if (newAuthority) {
      throw new ConfigException(
          "the CA is being changed already; run `rhizome mesh replace-ca --finish`, or first delete "
              + change.nextDirectory());
    }
    try (PolicyView view = policy.open()) {
      List<NodeInfo> up = view.requireNodes().stream().filter(NodeChoice::isUp).toList();
      HostRecords records = new HostRecords(view.snapshot(), view::propose);
      List<Resource> chosen =
          due
              ? findDue(view, up, records).stream()
                  .flatMap(id -> view.find(EnrollmentKind.NODE.key(id)).stream())
                  .toList()
              : chosen(view, up);
      Function<Roster.Entry, MeshAuthority> authority =
          change.isUnderWay() ? change.signers() : onlyAuthority(directory, view, up);
      List<CertificateBatches.Request> requests = new ArrayList<>();
      for (Resource enrollment : chosen) {
        Roster.Entry node = EntryBody.parse(enrollment.key(), enrollment.body());
        requests.add(
            new CertificateBatches.Request(
                node,
                due || keepHosts || newAuthority ? records.hostsToKeep(node.id()) : Set.of()));
      }
      CertificateSigner signer =
          new CertificateSigner(
              authority,
              up,
              new CertificateSigner.Options(hosts, !noRenewal, !due),
              spec.commandLine().getErr());
      CertificateBatches batches =
          new CertificateBatches(policy, signer, up, requests, names.size() == 1);
      batches.run(view);
      if (batches.countWaiting() == 0 || !batches.certified().isEmpty()) {
        print(out, batches.certified(), directory.resolve(MeshAuthority.CERTIFICATE_FILE));
      }
      if (batches.countWaiting() > 0) {
        throw new ConfigException(
            "policy has no room for more certificates, and %d of %d nodes remain; run `rhizome node certify --due` in a minute. If that certifies none, delete from policy what you no longer need: `rhizome policy ls` lists it"
                .formatted(batches.countWaiting(), chosen.size()));
      }
      return 0;
    }
  }

  /** Loads or makes the CA that signs for all nodes. */
  private Function<Roster.Entry, MeshAuthority> onlyAuthority(
      Path directory, PolicyView view, List<NodeInfo> up) throws IOException {
    MeshAuthority authority =
        newAuthority && !Files.exists(directory.resolve(MeshAuthority.KEY_FILE))
            ? createAuthority(directory, view, up)
            : MeshAuthority.loadOrCreate(directory, view::authorityChain);
    if (due) {
      DueCertificates.requirePresentAuthority(view.snapshot(), authority);
    }
    return node -> authority;
  }

  private MeshAuthority createAuthority(Path directory, PolicyView view, List<NodeInfo> up)
      throws IOException {
    PrintWriter err = spec.commandLine().getErr();
    if (Files.exists(directory.resolve(MeshAuthority.CERTIFICATE_FILE))
        || !view.snapshot().list(NodeCertificate.KIND).isEmpty()) {
      err.println(
          "warning: within seconds, clients with the old ca.pem will refuse these nodes; `rhizome mesh replace-ca` changes a CA with a time in which both work");
    }
    List<String> named =
        Stream.concat(
                scopeNames.stream(), hosts.stream().map(host -> host.replaceFirst("^\\*\\.", "")))
            .toList();
    return new NewAuthority(directory, named, err).create(view.snapshot(), up);
  }

  /** Returns whether the key of a CA lies beside the operator's. */
  public static boolean hasAuthority(PolicyOption policy) {
    Path directory = policy.node.operator.file().resolveSibling("");
    return Files.exists(directory.resolve(MeshAuthority.KEY_FILE))
        || new AuthorityChange(directory).isUnderWay();
  }

  private Set<NodeId> findDue(PolicyView view, List<NodeInfo> up, HostRecords records) {
    for (NodeInfo node : view.requireNodes()) {
      NodeId id = NodeId.parse(node.getNodeId());
      if (!NodeChoice.isUp(node) && view.find(NodeCertificate.key(id)).isEmpty()) {
        Stream<String> kept = records.hostsToKeep(id).stream();
        spec.commandLine()
            .getErr()
            .println(
                "%s was not checked: it is away, and only it has its certificate; to renew that now: rhizome node certify %<s --host %s"
                    .formatted(
                        NodeChoice.name(node),
                        Stream.concat(Stream.of("HOST"), kept).collect(Collectors.joining(","))));
      }
    }
    List<StatusResponse> statuses = new ArrayList<>();
    for (NodeAnswer<StatusResponse> answer : askForStatus(up)) {
      StatusResponse status = answer.value();
      if (status == null) {
        spec.commandLine()
            .getErr()
            .println(answer.name() + " was not checked: " + answer.failure());
      } else if (DueCertificates.isCertifiedAtStart(view.snapshot(), status)) {
        if (status.getCertificateDue()) {
          spec.commandLine()
              .getErr()
              .println(
                  answer.name()
                      + " needs a new certificate, which a pod gets at each start; delete the pod");
        }
      } else {
        statuses.add(status);
      }
    }
    return DueCertificates.find(view.snapshot(), statuses, view.renewers(), Instant.now());
  }

  private List<NodeAnswer<StatusResponse>> askForStatus(List<NodeInfo> nodes) {
    return NodeAnswer.askEach(
        policy.node,
        nodes,
        (client, node) -> client.admin().status(StatusRequest.getDefaultInstance()));
  }

  private void requireAuthority(Path key) {
    if (Files.exists(key) == newAuthority) {
      throw new ConfigException(
          newAuthority
              ? "%s: the CA key already exists; omit --new-authority, or change the CA with `rhizome mesh replace-ca`"
                  .formatted(key)
              : "%s: no such file; run this on the operator's machine, where `rhizome mesh init --hosts` wrote it beside operator.key. If it is lost, run `rhizome mesh replace-ca`. Only if the mesh has no authority, make one with --new-authority"
                  .formatted(key));
    }
  }

  private void print(PrintWriter out, SortedMap<String, Set<String>> certified, Path authority) {
    if (policy.json) {
      ObjectNode made = Json.MAPPER.createObjectNode().put("authority", authority.toString());
      made.set("certified", Json.MAPPER.valueToTree(certified));
      out.println(Json.document(made));
      return;
    }
    certified.forEach((name, known) ->
        out.println(
            "certified %s for %s"
                .formatted(name, known.isEmpty() ? "its stable name" : String.join(", ", known))));
    out.println(
        due && certified.isEmpty()
            ? "no certificate is due"
            : "clients verify them with " + authority);
  }

  private List<Resource> chosen(PolicyView view, List<NodeInfo> up) {
    List<String> wanted = names.isEmpty() ? up.stream().map(NodeInfo::getNodeId).toList() : names;
    if (!hosts.isEmpty() && wanted.size() != 1) {
      throw new ConfigException(
          "--host is for one node: name it, as in: `rhizome node certify node-1`");
    }
    PolicyNames known = new PolicyNames(view);
    return wanted.stream().map(name -> known.enrolled(EnrollmentKind.NODE, name)).toList();
  }
}
