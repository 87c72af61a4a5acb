// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Endpoint;
import io.rhizome.mesh.v1.JoinSeed;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.node.cli.local.setup.JoinCommand;
import io.rhizome.node.cli.local.setup.NestedCommand;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Renewers;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.enrollment.JoinText;
import io.rhizome.node.policy.join.JoinClient;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code rhizome pod prepare}: makes a pod's volume ready for {@code rhizome up}.
 *
 * <pre>
 * volume    release    step
 * enrolled  any        keep the node
 * empty     joining    join with the release's token
 * empty     founding   pod 0 founds, if the release never had a mesh, none answers and no pod runs
 *                      a node; otherwise wait for the mesh, create a token and join
 * </pre>
 *
 * <p>A mesh lets a key that it has enrolled join again, whatever became of the token.
 */
@Command(
    name = "prepare",
    description = "Found or join a mesh if the directory is empty, and write the node's settings.")
final class PodPrepareCommand implements Callable<Integer> {
  /** The number of keys that one pod can have, as each {@code retire} revokes one. */
  private static final int MAX_GENERATIONS = 32;

  /** The number of first pods that serve as seeds, and as renewers if no mesh answers. */
  private static final int FIRST_PODS = 3;

  /** The action that this start has taken on the volume of a founding release. */
  private enum Volume {
    KEPT,
    FOUNDED,
    JOINED
  }

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "DIR", description = "The node's directory on the pod's volume.")
  Path dir = Path.of("");

  @Option(names = "--pod", required = true, paramLabel = "NAME", description = "The pod's name.")
  String podName = "";

  @Option(names = "--address", required = true, paramLabel = "IP", description = "The pod's IP.")
  String address = "";

  @Option(
      names = "--peers",
      required = true,
      paramLabel = "HOST",
      description = "The DNS name of the StatefulSet's headless Service.")
  String peers = "";

  @Option(names = "--site", required = true, paramLabel = "SITE", description = "The node's site.")
  String site = "";

  @Option(
      names = "--region",
      paramLabel = "REGION",
      description = "The node's region (default: the token's, or the site's name).")
  String region = "";

  @Option(
      names = "--keys",
      required = true,
      paramLabel = "DIR",
      description = "The mounted Secret: nodes.secret, and to found also operator.key and ca.key.")
  Path keys = Path.of("");

  @Option(
      names = "--exposed-host",
      paramLabel = "HOST",
      description =
          "The host that pod 0 advertises in place of its IP; repeat for pod 1 and so on.")
  List<String> exposedHosts = List.of();

  @Option(names = "--seed", paramLabel = "HOST:PORT", description = "A further seed.")
  List<String> seeds = List.of();

  @Option(
      names = "--alone",
      defaultValue = "${env:POD_ALONE:-false}",
      description = "The release has no other pod that could renew the certificate (POD_ALONE).")
  boolean alone;

  @ArgGroup(multiplicity = "1")
  ReleaseKind release = new ReleaseKind();

  /** The options of either a joining or a founding release. */
  static final class ReleaseKind {
    @Option(names = "--token-file", paramLabel = "FILE", description = "The token to join with.")
    Path tokenFile = Path.of("");

    @ArgGroup(exclusive = false)
    @Nullable FoundingOptions founding;
  }

  /** The options of a founding release. */
  static final class FoundingOptions {
    @Option(
        names = "--service",
        required = true,
        paramLabel = "HOST",
        description = "The DNS name of the Service for clients.")
    String service = "";

    @Option(
        names = "--founded-file",
        required = true,
        paramLabel = "FILE",
        description = "A file that exists once the release has founded its mesh.")
    Path foundedFile = Path.of("");

    @Option(
        names = "--certificate-host",
        paramLabel = "HOST",
        description = "A further name for the node's certificate.")
    List<String> certificateHosts = List.of();
  }

  private final int servicePort;

  PodPrepareCommand() {
    this(PodDirectory.API_PORT);
  }

  PodPrepareCommand(int servicePort) {
    this.servicePort = servicePort;
  }

  @Override
  public Integer call() throws Exception {
    PodName pod = PodName.parse(podName);
    PodDirectory directory = new PodDirectory(dir);
    directory.restrictToOwner();
    Set<String> allSeeds = new LinkedHashSet<>(seeds);
    allSeeds.add(new Endpoint(peers, PodDirectory.MESH_PORT).toString());
    FoundingOptions founding = release.founding;
    if (founding != null) {
      prepareInFoundingRelease(pod, directory, founding);
    } else {
      JoinToken token = JoinText.parse(TextFiles.read(release.tokenFile).strip());
      token
          .getSeedsList()
          .forEach(seed -> JoinText.addresses(seed).forEach(each -> allSeeds.add(each.toString())));
      if (!directory.isEnrolled()) {
        join(pod, directory, token);
      }
    }
    directory.writeSettings(address, advertised(pod), allSeeds);
    say("prepared " + pod.node(site) + " at " + advertised(pod));
    return 0;
  }

  /** Returns the host at which peers reach the node. */
  private String advertised(PodName pod) {
    return pod.ordinal() < exposedHosts.size() ? exposedHosts.get(pod.ordinal()) : address;
  }

  private void prepareInFoundingRelease(
      PodName pod, PodDirectory directory, FoundingOptions founding) throws Exception {
    try (ReleaseOperator operator =
        ReleaseOperator.open(
            keys, new Endpoint(founding.service, servicePort), spec.commandLine())) {
      ReleaseAuthority releaseAuthority =
          new ReleaseAuthority(operator.authority(), keys, directory);
      Volume volume =
          directory.isEnrolled()
              ? Volume.KEPT
              : enroll(pod, directory, operator, founding.foundedFile);
      if (volume == Volume.FOUNDED) {
        List<String> named = new ArrayList<>(List.of(peers, founding.service));
        named.addAll(founding.certificateHosts);
        named.addAll(exposedHosts);
        releaseAuthority.found(named);
      }
      MeshAuthority authority =
          releaseAuthority.resolve(volume == Volume.JOINED, operator::fetchChain);
      // Loopback is the address of `kubectl port-forward`.
      Set<String> hosts =
          new LinkedHashSet<>(
              List.of(
                  pod + "." + peers, founding.service, advertised(pod), "localhost", "127.0.0.1"));
      hosts.addAll(founding.certificateHosts);
      List<PublicKey> renewers = List.of();
      if (authority.scope().isPresent()) {
        say("the mesh's CA signs only for " + authority.scope().get());
        Optional<Renewers> present =
            volume == Volume.FOUNDED ? Optional.empty() : operator.findRenewers();
        renewers =
            (present.isPresent() ? present.get() : expectedRenewers(pod))
                .of(
                    Roster.Entry.of(
                        pod.node(site), directory.readKey(), new TreeMap<>(Map.of("site", site))));
      }
      directory.certify(authority, hosts, renewers, this::say);
    }
  }

  /**
   * Returns the release's first pods as renewers, for a pod that starts before all others. Their
   * keys are known although they may not have joined yet.
   */
  private Renewers expectedRenewers(PodName pod) throws IOException {
    List<Roster.Entry> siblings = new ArrayList<>();
    if (!alone) {
      firstSiblings(pod, podKeys())
          .forEach((sibling, key) ->
              siblings.add(Roster.Entry.of(sibling.node(site), key, new TreeMap<>())));
    }
    return new Renewers(siblings, List.of());
  }

  /** Returns the first keys of the release's first pods, without this pod. */
  private Map<PodName, Identity> firstSiblings(PodName pod, PodKeys podKeys) {
    Map<PodName, Identity> siblings = new LinkedHashMap<>();
    for (int ordinal = 0; ordinal < FIRST_PODS; ordinal++) {
      PodName sibling = new PodName(pod.set(), ordinal);
      if (!sibling.equals(pod)) {
        siblings.put(
            sibling, Identity.parse(sibling.toString(), podKeys.derive(sibling.node(site), 0)));
      }
    }
    return siblings;
  }

  private Volume enroll(
      PodName pod, PodDirectory directory, ReleaseOperator operator, Path foundedFile)
      throws Exception {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("site", site);
    labels.put("region", region.isEmpty() ? site : region);
    if (Files.exists(foundedFile)) {
      say(
          "the volume is empty, and this release has founded a mesh before, so the pod rejoins it;"
              + " if all volumes are lost, delete the ConfigMap %s-founded and then the pods"
                  .formatted(pod.set()));
    } else if (pod.ordinal() == 0 && operator.whyNoMesh().isPresent()) {
      // The Service leads to ready pods only.
      Optional<String> running =
          new ReleasePods(new Endpoint(peers, PodDirectory.MESH_PORT)).findRunningNode();
      if (running.isEmpty()) {
        directory.writeKey(podKeys().derive(pod.node(site), 0));
        directory.writeFounding(pod.node(site), labels, operator.identity());
        say("founding a mesh");
        return Volume.FOUNDED;
      }
      say(
          "the volume is empty, and a node runs at "
              + running.get()
              + ", so the pod rejoins its mesh");
    }
    operator.awaitMesh();
    join(pod, directory, JoinText.parse(operator.createToken(labels)));
    return Volume.JOINED;
  }

  /** Joins with the pod's first key that the mesh does not refuse. */
  private void join(PodName pod, PodDirectory directory, JoinToken token) throws Exception {
    PodKeys podKeys = podKeys();
    List<String> arguments = new ArrayList<>();
    arguments.add(JoinText.of(withSiblings(token, pod, podKeys)));
    arguments.addAll(List.of(dir.toString(), "--name=" + pod.node(site), "--label=site=" + site));
    if (!region.isEmpty()) {
      arguments.add("--label=region=" + region);
    }
    for (int generation = 0; ; generation++) {
      Identity key = directory.writeKey(podKeys.derive(pod.node(site), generation));
      try {
        NestedCommand.run(JoinCommand.unrecorded(), arguments, spec.commandLine().getErr());
        say("joined as " + key.nodeId());
        return;
      } catch (JoinClient.RefusedException e) {
        // A spent token is refused before the key is checked, so any refusal may hide a revocation.
        if (generation + 1 == MAX_GENERATIONS) {
          throw e;
        }
      }
    }
  }

  /**
   * Adds the release's first pods to the token's seeds, whose addresses may be out of date. They
   * come first in a founding release, whose exposed hosts may not lead anywhere yet.
   */
  private JoinToken withSiblings(JoinToken token, PodName pod, PodKeys podKeys) {
    List<JoinSeed> siblings = new ArrayList<>();
    firstSiblings(pod, podKeys)
        .forEach((sibling, key) ->
            siblings.add(
                JoinSeed.newBuilder()
                    .setAddress(
                        new Endpoint(sibling + "." + peers, PodDirectory.MESH_PORT).toString())
                    .setNode(ByteString.copyFrom(key.nodeId().bytes()))
                    .build()));
    List<JoinSeed> all = new ArrayList<>(token.getSeedsList());
    all.addAll(release.founding == null ? all.size() : 0, siblings);
    return token.toBuilder().clearSeeds().addAllSeeds(all).build();
  }

  private PodKeys podKeys() throws IOException {
    return PodKeys.read(keys.resolve("nodes.secret"));
  }

  private void say(String line) {
    spec.commandLine().getOut().println(line);
  }
}
