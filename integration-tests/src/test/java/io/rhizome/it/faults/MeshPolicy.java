// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.faults;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.v1.PolicyServiceGrpc;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.PolicyStatusResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Writes and inspects the policy of a {@link LocalMesh}. Not thread-safe. */
final class MeshPolicy {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private static final Duration CALL_LIMIT = Duration.ofSeconds(5);
  private static final Pattern VERSION = Pattern.compile("policy version (\\d+)");

  private final LocalMesh mesh;
  private final SortedMap<String, Long> versions = new TreeMap<>();

  MeshPolicy(LocalMesh mesh) {
    this.mesh = mesh;
  }

  /** Returns the local policy status of node i, or empty if it does not respond. */
  private Optional<PolicyStatusResponse> ask(int i) {
    try {
      return Optional.of(
          PolicyServiceGrpc.newBlockingStub(mesh.client(i).channel())
              .withDeadlineAfter(CALL_LIMIT.toSeconds(), TimeUnit.SECONDS)
              .policyStatus(PolicyStatusRequest.getDefaultInstance()));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  private List<Integer> all() {
    return IntStream.rangeClosed(1, mesh.nodes().size()).boxed().toList();
  }

  /** Returns the nodes that report being voters. */
  SortedSet<Integer> voters() {
    SortedSet<Integer> voting = new TreeSet<>();
    for (int i : all()) {
      ask(i).filter(status -> !status.getRole().equals("FOLLOWER")).ifPresent(yes -> voting.add(i));
    }
    return voting;
  }

  /** Returns the node that reports being the leader. Fails if there is none. */
  int leader() {
    return all().stream()
        .filter(i -> ask(i).filter(status -> status.getRole().equals("LEADER")).isPresent())
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("nobody leads"));
  }

  /** The term that node i is in. */
  long term(int i) {
    return ask(i).orElseThrow().getTerm();
  }

  /** Returns the policy age that node i reports. */
  Duration age(int i) {
    return Duration.ofMillis(ask(i).orElseThrow().getAgeMillis());
  }

  /** Waits until exactly {@code count} nodes are voters and each of them reports that count. */
  void awaitVoters(int count) {
    try {
      Awaitility.await()
          .atMost(LIMIT)
          .until(() -> {
            SortedSet<Integer> voting = voters();
            return voting.size() == count
                && voting.stream()
                    .allMatch(i -> ask(i).filter(it -> it.getVotersCount() == count).isPresent());
          });
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(voters() + " vote, not " + count + "\n" + mesh.logTails(), e);
    }
  }

  /** A file with a site of that name, in region eu. */
  private Path file(String site) throws IOException {
    Path file = mesh.directory().resolve(site + ".yaml");
    return Files.writeString(
        file, "kind: Site\nname: %s\nspec:\n  tier: edge\n  region: eu\n".formatted(site));
  }

  /** Writes a site, through node i. */
  Command apply(int at, String site) throws IOException, InterruptedException {
    Command applied = mesh.tryToOperate(at, "apply", "-f", file(site).toString());
    Matcher version = VERSION.matcher(applied.out());
    if (applied.exit() == 0 && version.find()) {
      versions.put(site, Long.parseLong(version.group(1)));
    }
    return applied;
  }

  /** Retries {@link #apply} until it succeeds. */
  void applySoon(int at, String site) {
    Awaitility.await().atMost(LIMIT).until(() -> apply(at, site).exit() == 0);
  }

  /** Waits until a node has the site that was written earlier. */
  void awaitSite(int at, String site) throws IOException, InterruptedException {
    long version = Objects.requireNonNull(versions.get(site), site);
    Awaitility.await()
        .atMost(LIMIT)
        .until(() -> ask(at).filter(status -> status.getVersion() >= version).isPresent());
    mesh.operate(at, "policy", "ls", "Site/" + site);
  }

  /** Returns when each of these nodes shows that site. */
  void awaitSite(Collection<Integer> nodes, String site) throws IOException, InterruptedException {
    for (int node : nodes) {
      awaitSite(node, site);
    }
  }
}
