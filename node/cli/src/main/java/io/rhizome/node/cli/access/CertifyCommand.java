// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.UserMesh;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.core.identity.NodeCertificate;
import io.rhizome.node.core.identity.enrollment.EnrollmentKind;
import io.rhizome.node.core.identity.enrollment.EntryBody;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Renewers;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.StatusRequest;
import io.rhizome.v1.StatusResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome node certify NODE}: issues a certificate for a node's public ports. */
@Command(
    name = "certify",
    description = {
      "Issue node certificates, signed by the mesh's CA (ca.key next to the operator " + "key).",
      "Nodes install and renew them automatically. Clients verify them with ca.pem."
    })
public final class CertifyCommand implements Callable<Integer> {
  /** The characters of certificates in one proposal. The rest is for their names and the proof. */
  private static final int MAX_CHARACTERS_AT_ONCE = PolicyLimits.MAX_PROPOSAL_BYTES * 3 / 4;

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
          "Create a CA if the mesh has none or ca.key is lost. Clients must then trust the "
              + "new ca.pem.")
  boolean newAuthority;

  @Option(
      names = "--names",
      split = ",",
      paramLabel = "NAME",
      description =
          "With --new-authority: hosts, domains and address ranges that the new CA may sign for, besides those of the former one, *.local and private addresses.")
  List<String> scopeNames = List.of();

  @Option(
      names = "--allow-unconstrained",
      description =
          "With --new-authority: if a node of release 0.4 is up, make a CA that may sign for any name, although the former one could not.")
  boolean allowUnconstrained;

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

  /** Whether a node keeps the hosts of its certificate in policy. */
  boolean keepHosts;

  @Override
  public Integer call() throws IOException {
    return certify(spec.commandLine().getOut());
  }

  /** Issues the certificates, and lists them on {@code out}. */
  int certify(PrintWriter out) throws IOException {
    if (due && (newAuthority || !hosts.isEmpty() || !names.isEmpty())) {
      throw new ConfigException(
          "--due finds the nodes and hosts itself; omit NODE, --host and --new-authority");
    }
    if (!scopeNames.isEmpty() && !newAuthority) {
      throw new ConfigException(
          "--names needs --new-authority, because a CA's names are fixed; to add a host to a certificate, use --host");
    }
    if (allowUnconstrained && !newAuthority) {
      throw new ConfigException("--allow-unconstrained needs --new-authority");
    }
    Path directory = policy.node.operator.file().resolveSibling("");
    requireAuthority(directory.resolve(MeshAuthority.KEY_FILE));
    try (PolicyView view = policy.open()) {
      List<NodeInfo> up = view.requireNodes().stream().filter(NodeChoice::isUp).toList();
      Map<NodeId, Set<String>> renewed = due ? findDue(view, up) : Map.of();
      List<Resource> chosen =
          due
              ? renewed.keySet().stream()
                  .flatMap(id -> view.find(EnrollmentKind.NODE.key(id)).stream())
                  .toList()
              : chosen(view, up);
      MeshAuthority authority =
          newAuthority && !Files.exists(directory.resolve(MeshAuthority.KEY_FILE))
              ? new NewAuthority(
                      directory,
                      Stream.concat(
                              scopeNames.stream(),
                              hosts.stream().map(host -> host.replaceFirst("^\\*\\.", "")))
                          .toList(),
                      allowUnconstrained,
                      spec.commandLine().getErr())
                  .create(view.snapshot(), askForStatus(up))
              : MeshAuthority.loadOrCreate(directory, view::authorityChain);
      if (due) {
        DueCertificates.requirePresentAuthority(view.snapshot(), authority);
      }
      Run run = new Run(authority, up, renewed, chosen);
      run.certifyWhatFits(view);
      // Nodes install their certificates meanwhile, so the next batch can prune those.
      for (int before = 0; !run.waiting.isEmpty() && run.certified.size() > before; ) {
        before = run.certified.size();
        try (PolicyView later = policy.open()) {
          run.certifyWhatFits(later);
        }
      }
      if (run.waiting.isEmpty() || !run.certified.isEmpty()) {
        print(out, run.certified, directory.resolve(MeshAuthority.CERTIFICATE_FILE));
      }
      if (!run.waiting.isEmpty()) {
        throw new ConfigException(
            "policy has no room for more certificates, and %d of %d nodes remain; run `rhizome node certify --due` in a minute. If that certifies none, delete from policy what you no longer need: `rhizome policy ls` lists it"
                .formatted(run.waiting.size(), chosen.size()));
      }
      return 0;
    }
  }

  /** The progress of one command through its nodes. */
  private final class Run {
    private final MeshAuthority authority;
    private final List<NodeInfo> up;
    private final Map<NodeId, Set<String>> renewed;
    private final Deque<Resource> waiting;

    /** One node alone may use policy's reserve. */
    private final boolean single;

    private final SortedMap<String, Set<String>> certified = new TreeMap<>();

    Run(
        MeshAuthority authority,
        List<NodeInfo> up,
        Map<NodeId, Set<String>> renewed,
        List<Resource> chosen) {
      this.authority = authority;
      this.up = up;
      this.renewed = renewed;
      this.waiting = new ArrayDeque<>(chosen);
      this.single = names.size() == 1;
    }

    /** Prunes delivered certificates, and certifies waiting nodes while policy has room. */
    void certifyWhatFits(PolicyView view) {
      Set<String> ids = waiting.stream().map(node -> node.key().name()).collect(Collectors.toSet());
      PolicyRoom room = new PolicyRoom(view.snapshot());
      DeliveredCertificates.prune(
              view,
              policy.node,
              up.stream().filter(node -> !ids.contains(node.getNodeId())).toList())
          .forEach(room::take);
      Renewers renewers = view.renewers();
      AdvertisedHosts advertised = new AdvertisedHosts(up);
      Set<String> reserved = AdvertisedHosts.reservedFor(renewers.admitted());
      List<Change> changes = new ArrayList<>();
      while (!waiting.isEmpty()) {
        Resource node = waiting.getFirst();
        Roster.Entry entry = EntryBody.parse(node.key(), node.body());
        Set<String> known =
            hosts(
                entry,
                up,
                advertised,
                renewed.getOrDefault(entry.id(), furtherHosts(view, entry.id())));
        // A node can advertise any host, and must not get another node's stable name that way.
        known.removeIf(host -> AdvertisedHosts.isReserved(host, reserved));
        removeForbidden(authority, entry, known);
        NodeCertificate made =
            new NodeCertificate(entry.id(), issue(authority, entry, known, renewers));
        ResourceKey key = NodeCertificate.key(entry.id());
        Change change = Change.put(key, made.body(), view.version(key));
        if (!room.take(change) && !single) {
          break;
        }
        changes.add(change);
        certified.put(entry.name(), known);
        waiting.removeFirst();
      }
      propose(view, changes);
    }
  }

  private static void propose(PolicyView view, List<Change> changes) {
    List<Change> batch = new ArrayList<>();
    int characters = 0;
    for (Change change : changes) {
      int length = String.valueOf(change.body()).length();
      if (!batch.isEmpty() && characters + length > MAX_CHARACTERS_AT_ONCE) {
        view.propose(List.copyOf(batch));
        batch.clear();
        characters = 0;
      }
      batch.add(change);
      characters += length;
    }
    if (!batch.isEmpty()) {
      view.propose(batch);
    }
  }

  private Set<String> furtherHosts(PolicyView view, NodeId node) {
    Set<String> further = new LinkedHashSet<>(hosts);
    view.find(NodeCertificate.key(node))
        .filter(issued -> keepHosts)
        .map(issued -> NodeCertificate.parse(node, issued.body()).decode())
        .ifPresent(certificate -> further.addAll(HostNames.hostsIn(certificate, node)));
    return further;
  }

  /** Leaves out the hosts that the CA cannot sign for. One that the operator named is an error. */
  private void removeForbidden(MeshAuthority authority, Roster.Entry node, Set<String> known) {
    for (String host : List.copyOf(known)) {
      if (!authority.permits(host)) {
        String refusal = authority.refusal(node.id(), host);
        if (hosts.contains(host)) {
          throw new ConfigException(
              "--host: %s. To use '%s' itself, delete ca.key, run `rhizome node certify --new-authority --names %<s`, and give clients the new ca.pem"
                  .formatted(refusal, host));
        }
        spec.commandLine().getErr().println("warning: " + node.name() + ": " + refusal);
        known.remove(host);
      }
    }
  }

  private String issue(
      MeshAuthority authority, Roster.Entry node, Set<String> names, Renewers renewers) {
    if (!noRenewal) {
      String pem = authority.certify(node.key(), names, renewers.of(node), Instant.now());
      if (authority.scope().isPresent()
          || pem.length() <= NodeCertificate.MAX_CHARACTERS_OF_OLDER_VOTERS) {
        return NodeCertificate.requireFitting(pem);
      }
      spec.commandLine()
          .getErr()
          .println(
              "warning: %s has too many hosts for renewals, so its certificate ends after 825 days"
                  .formatted(node.name()));
    }
    return NodeCertificate.requireFitting(authority.certify(node.key(), names, Instant.now()));
  }

  private Map<NodeId, Set<String>> findDue(PolicyView view, List<NodeInfo> up) {
    for (NodeInfo node : view.requireNodes()) {
      ResourceKey key = NodeCertificate.key(NodeId.parse(node.getNodeId()));
      if (!NodeChoice.isUp(node) && view.find(key).isEmpty()) {
        spec.commandLine()
            .getErr()
            .println(
                "%s was not checked: it is away, and only it has its certificate; to renew that now: rhizome node certify %<s --host HOST"
                    .formatted(NodeChoice.name(node)));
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
    // A plain `up` makes the authority. Scripts for release 0.3 ask for one all the same.
    boolean madeByUp =
        key.toAbsolutePath().normalize().startsWith(UserMesh.ofThisUser().directory());
    if (newAuthority && madeByUp && Files.exists(key)) {
      spec.commandLine()
          .getErr()
          .println("warning: the mesh keeps its CA; to replace it, first delete " + key);
    } else if (Files.exists(key) == newAuthority) {
      throw new ConfigException(
          newAuthority
              ? "%s: the CA key already exists; omit --new-authority".formatted(key)
              : "%s: no such file; run this on the operator's machine, where `rhizome mesh init --hosts` wrote it beside operator.key. Only if the mesh has no authority, make one with --new-authority"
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
    certified.forEach(
        (name, known) ->
            out.println(
                "certified %s for %s"
                    .formatted(
                        name, known.isEmpty() ? "its stable name" : String.join(", ", known))));
    out.println(
        due && certified.isEmpty()
            ? "no certificate is due"
            : "clients verify them with " + authority);
  }

  private List<Resource> chosen(PolicyView view, List<NodeInfo> up) {
    List<String> wanted = names.isEmpty() ? up.stream().map(NodeInfo::getNodeId).toList() : names;
    if (!hosts.isEmpty() && wanted.size() != 1) {
      throw new ConfigException(
          "--host is for one node: name it, as in: rhizome node certify node-1");
    }
    PolicyNames known = new PolicyNames(view);
    return wanted.stream().map(name -> known.enrolled(EnrollmentKind.NODE, name)).toList();
  }

  private Set<String> hosts(
      Roster.Entry node, List<NodeInfo> up, AdvertisedHosts advertised, Set<String> further) {
    Set<String> all = new LinkedHashSet<>();
    boolean isUp = false;
    for (NodeInfo info : up) {
      if (info.getNodeId().equals(node.id().toString())) {
        isUp = true;
        all.addAll(advertised.of(info));
      }
    }
    all.addAll(further);
    if (all.isEmpty() && !isUp && !due) {
      throw new ConfigException(
          "node '%s' is not up, so its address is not known: name it with --host"
              .formatted(node.name()));
    }
    return all;
  }
}
